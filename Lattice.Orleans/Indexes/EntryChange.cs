using Lattice.Grains.Requests;
using Lattice.Orleans.States;

namespace Lattice.Orleans.Indexes;

/// <summary>
/// What a write of a state does to one entry of an index. It first assumes that a new entry of a unique index is free, and that a former
/// one is the state's own. Conditions check that.
/// </summary>
internal sealed class EntryChange
{
    private readonly StateId _id;

    private EntryChange(StateIndex index, StateId id, byte[] entry, bool isNew, Operation operation)
    {
        (Index, _id, Entry, Operation) = (index, id, entry, operation);
        TakesUniqueValue = isNew && index.Definition.IsUnique;
        Conditions = !index.Definition.IsUnique ? [] : [isNew ? Condition.IsAbsent(entry) : Condition.HasValue(entry, id.Encode())];
    }

    public StateIndex Index { get; }

    public byte[] Entry { get; }

    public bool TakesUniqueValue { get; }

    public Condition[] Conditions { get; private set; }

    /// <summary>Null if there is nothing to do after all.</summary>
    public Operation? Operation { get; private set; }

    /// <summary>Returns the changes from one entry of a state to another. Null is none.</summary>
    public static IEnumerable<EntryChange> Between(
        StateIndex index,
        StateId id,
        byte[]? before,
        byte[]? after,
        TimeSpan? timeToLive,
        bool renews
    )
    {
        bool isSame = before.AsSpan().SequenceEqual(after);
        if (before is not null && !isSame)
        {
            yield return new EntryChange(index, id, before, isNew: false, Grains.Requests.Operation.Delete(before));
        }

        if (after is not null && (!isSame || renews))
        {
            yield return new EntryChange(index, id, after, isNew: !isSame, StateIndex.Put(after, id, timeToLive));
        }
    }

    /// <summary>Adapts the change to the entry that a failed command has found.</summary>
    /// <exception cref="UniqueIndexException">Another state has the value.</exception>
    public async Task AdaptAsync(LatticeRecord? present, CancellationToken cancellation)
    {
        if (Operation?.Kind == OperationKind.Delete)
        {
            (Conditions, Operation) = ([], null);
            return;
        }

        Conditions = await Index.ClaimAsync(Entry, present, _id, cancellation).ConfigureAwait(false);
    }
}
