using Lattice.Core.Consensus;

namespace Lattice.Core.Verification;

/// <summary>Digests after the latest entries. Replicas at different positions use them to find a common entry.</summary>
internal sealed class DigestRing
{
    private const int Capacity = 8192;

    // Grows up to the capacity, so that a group with few entries needs little memory.
    private (LogPosition Entry, UInt128 Digest)[] _digests = new (LogPosition, UInt128)[16];

    public LogPosition Last { get; private set; }

    /// <summary>First entry of the contiguous range of known digests; 0: none.</summary>
    public ulong First { get; private set; }

    public void Add(LogPosition entry, UInt128 digest)
    {
        bool follows = entry.Index == Last.Index + 1 && First > 0;
        First =
            !follows ? entry.Index
            : entry.Index - First >= Capacity ? entry.Index - Capacity + 1
            : First;
        while (_digests.Length < Capacity && _digests[SlotOf(entry.Index)].Entry.Index is > 0 and var kept && kept != entry.Index)
        {
            Grow();
        }

        _digests[SlotOf(entry.Index)] = (entry, digest);
        Last = entry;
    }

    /// <summary>The digest after an entry; false: unknown, or no longer kept.</summary>
    public bool TryGet(ulong index, out LogPosition entry, out UInt128 digest)
    {
        (entry, digest) = _digests[SlotOf(index)];
        return entry.Index == index && index > 0 && index <= Last.Index;
    }

    private int SlotOf(ulong index) => (int)(index & (ulong)(_digests.Length - 1));

    private void Grow()
    {
        (LogPosition Entry, UInt128 Digest)[] before = _digests;
        _digests = new (LogPosition, UInt128)[2 * before.Length];
        foreach ((LogPosition Entry, UInt128 Digest) known in before.Where(known => known.Entry.Index > 0))
        {
            _digests[SlotOf(known.Entry.Index)] = known;
        }
    }
}
