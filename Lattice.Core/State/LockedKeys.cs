using Lattice.Core.Commands;
using Lattice.Core.Storage;
using Lattice.Grains.Requests;

namespace Lattice.Core.State;

/// <summary>The keys that have intents in the committed state. Reads wait for them, since their transaction may have committed.</summary>
internal sealed class LockedKeys(Dictionary<byte[], UInt128> transactions)
{
    public LockedKeys()
        : this(new Dictionary<byte[], UInt128>(ByteKeyComparer.Instance)) { }

    /// <summary>The transaction of each key.</summary>
    public Dictionary<byte[], UInt128> Transactions => transactions;

    public int Count => transactions.Count;

    public static string Message(ReadOnlySpan<byte> key) =>
        $"A transaction over several groups has locked the key {CommandRules.Show(key)}. Repeat the request.";

    public bool Contains(ReadOnlySpan<byte> key) => Count > 0 && transactions.GetAlternateLookup<ReadOnlySpan<byte>>().ContainsKey(key);

    /// <summary>The first locked key that a scan of a range could return; null if there is none.</summary>
    public byte[]? FirstIn(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, SlotOwnership slots)
    {
        byte[]? first = null;
        foreach (byte[] key in transactions.Keys)
        {
            bool isInRange = from.SequenceCompareTo(key) <= 0 && (to.IsEmpty || to.SequenceCompareTo(key) > 0);
            if (isInRange && SystemKeys.IsSystem(key) == SystemKeys.IsSystem(from) && slots.Owns(SlotHash.SlotOf(key)))
            {
                to = first = key;
            }
        }

        return first;
    }

    public LockedKeys Copy() => new(new Dictionary<byte[], UInt128>(transactions, ByteKeyComparer.Instance));
}
