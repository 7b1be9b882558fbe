using Lattice.Client;

namespace Lattice.Cli.Export;

/// <summary>
/// Ends an export between transactions (<c>docs/internals/watches.md</c>). The groups report their changes at different times, so the last
/// changes of the export may be a part of a transaction. Its other changes have the same revision, and arrive with the next round.
/// </summary>
/// <param name="groupOf">The group of a key. It must not change, even if the key moves.</param>
internal sealed class ChangeCut(Func<ReadOnlyMemory<byte>, uint> groupOf)
{
    private const long MaxWaitingBytes = 256 << 20;
    private const int BytesPerChange = 200;

    private readonly HashSet<ulong> _revisions = [];
    private readonly List<(uint Group, Change Change)> _later = [];
    private long _waitingBytes;

    /// <summary>Notes a change that the export has.</summary>
    public void Include(Change change)
    {
        // An expiry is no part of a transaction.
        if (change.Kind != ChangeKind.Expired)
        {
            _revisions.Add(change.Revision);
        }
    }

    /// <summary>Notes a change after the end of the export.</summary>
    public void AddLater(Change change)
    {
        _later.Add((groupOf(change.Key), change));
        _waitingBytes += BytesPerChange + change.Key.Length + (change.Record?.Value.Length ?? 0);
        if (_waitingBytes > MaxWaitingBytes)
        {
            throw new LatticeOverloadedException("The records change too fast for an export. Repeat it, or use 'lattice backup'.");
        }
    }

    /// <summary>Takes the later changes that complete a transaction of the export, with those that precede them in their groups.</summary>
    /// <returns>The changes in the order of their arrival. If there are none, the export has only whole transactions.</returns>
    public List<Change> TakeMissing()
    {
        var highest = new Dictionary<uint, ulong>();
        int known;
        do
        {
            known = _revisions.Count;
            foreach ((uint group, Change change) in _later.Where(later => IsPartOfIncluded(later.Change)))
            {
                highest[group] = Math.Max(highest.GetValueOrDefault(group), change.Revision);
            }

            _later.FindAll(IsNeeded).ForEach(needed => Include(needed.Change));
        } while (_revisions.Count > known);

        List<Change> missing = _later.FindAll(IsNeeded).ConvertAll(needed => needed.Change);
        _later.RemoveAll(IsNeeded);
        return missing;

        bool IsNeeded((uint Group, Change Change) later) => later.Change.Revision <= highest.GetValueOrDefault(later.Group);
    }

    /// <summary>Groups may also use the same revision by chance. That only makes the export end a little later.</summary>
    private bool IsPartOfIncluded(Change change) => change.Kind != ChangeKind.Expired && _revisions.Contains(change.Revision);
}
