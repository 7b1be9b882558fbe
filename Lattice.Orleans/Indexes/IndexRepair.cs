using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Orleans.States;

namespace Lattice.Orleans.Indexes;

/// <summary>A state's entry in a unique index, which belongs to another grain.</summary>
internal sealed record Duplicate(GrainId Owner, byte[] Entry);

/// <summary>Compares an index with the states while grains write. Each correction requires that its state is unchanged.</summary>
internal sealed class IndexRepair(StateIndex index)
{
    /// <summary>Number of the states or entries that are compared concurrently.</summary>
    public const int PageSize = 256;

    /// <summary>Whether a failure means that a state cannot be read or indexed, so that a retry would not help.</summary>
    public static bool IsCausedByState(Exception failure) =>
        failure is LatticeRequestException or not (LatticeException or OperationCanceledException or ObjectDisposedException);

    /// <summary>Adds the entry of a state if it is missing.</summary>
    /// <returns>Whether it was missing; or why it cannot be added.</returns>
    public async Task<(bool WasMissing, Duplicate? Duplicate)> AddAsync(ReadState state, CancellationToken cancellation)
    {
        ILatticeClient lattice = await index.States.ConnectAsync().ConfigureAwait(false);
        for (int conflicts = 0; await index.EntryOfAsync(state, cancellation).ConfigureAwait(false) is { } entry; conflicts++)
        {
            if (conflicts == ProgressRecord.MaxConflicts)
            {
                throw new LatticeOverloadedException($"The grain {state.Id.Grain} writes too often for its state to be indexed now.");
            }

            LatticeRecord? present = await lattice.GetAsync(entry, cancellation: cancellation).ConfigureAwait(false);
            if (present?.Value.Span.SequenceEqual(state.Id.Encode()) == true)
            {
                break;
            }

            (Condition[] free, Duplicate? duplicate) = await TryClaimAsync(entry, present, state.Id, cancellation).ConfigureAwait(false);
            TimeSpan? left = state.Record!.ExpiresAt - DateTimeOffset.UtcNow;

            // By this machine's clock, which may be wrong. An entry that outlives its state does no harm.
            Operation[] put = duplicate is null ? [StateIndex.Put(entry, state.Id, left?.Duration() + TimeSpan.FromHours(1))] : [];
            var add = new Command([index.States.IsUnchanged(state), .. free], put);
            if ((await lattice.ExecuteAsync(add, cancellation).ConfigureAwait(false)).Status == CommandStatus.Done)
            {
                return (duplicate is null, duplicate);
            }

            state = await index.States.ReadAsync(state.Id, cancellation).ConfigureAwait(false);
        }

        return (false, null);
    }

    /// <summary>Deletes the entries whose states do not have their values, and returns their number.</summary>
    public async Task<long> RemoveStaleAsync(CancellationToken cancellation)
    {
        ILatticeClient lattice = await index.States.ConnectAsync().ConfigureAwait(false);
        long stale = 0;
        KeyRange all = KeyRange.Prefix(index.Keys.Entries);
        await foreach (
            ScannedRecord[] page in lattice.ScanAsync(all.From, all.To, cancellation: cancellation).Chunk(PageSize).ConfigureAwait(false)
        )
        {
            stale += (await Task.WhenAll(page.Select(TryRemoveAsync)).ConfigureAwait(false)).Count(removed => removed);
        }

        return stale;

        async Task<bool> TryRemoveAsync(ScannedRecord entry)
        {
            try
            {
                return await RemoveIfStaleAsync(lattice, entry, cancellation).ConfigureAwait(false);
            }
            catch (Exception e) when (IsCausedByState(e))
            {
                // The entry may be right. The pass over the states names the grain.
                return false;
            }
        }
    }

    public async Task<IndexCheck> CheckAsync(CancellationToken cancellation)
    {
        long stale = await RemoveStaleAsync(cancellation).ConfigureAwait(false);
        (long states, long missing, long duplicates) = (0, 0, 0);
        await foreach (ReadState[] page in index.ScanStatesAsync(null, cancellation).Chunk(PageSize).ConfigureAwait(false))
        {
            var results = await Task.WhenAll(page.Select(state => AddAsync(state, cancellation))).ConfigureAwait(false);
            states += page.Length;
            missing += results.Count(result => result.WasMissing);
            duplicates += results.Count(result => result.Duplicate is not null);
        }

        return new IndexCheck(states, missing, stale, duplicates);
    }

    private async Task<(Condition[] Free, Duplicate? Duplicate)> TryClaimAsync(
        byte[] entry,
        LatticeRecord? present,
        StateId id,
        CancellationToken cancellation
    )
    {
        try
        {
            return (await index.ClaimAsync(entry, present, id, cancellation).ConfigureAwait(false), null);
        }
        catch (UniqueIndexException e)
        {
            return ([Condition.HasRevision(entry, present!.Revision)], new Duplicate(e.Owner, entry));
        }
    }

    private async Task<bool> RemoveIfStaleAsync(ILatticeClient lattice, ScannedRecord entry, CancellationToken cancellation)
    {
        // The entry of an expired state expires by itself.
        if (
            await index.ReadOwnerAsync(entry.Record, cancellation).ConfigureAwait(false) is not { } owner
            || await index.HasEntryAsync(owner, entry.Key, cancellation).ConfigureAwait(false)
            || (owner.Record is null && entry.Record.ExpiresAt is not null)
        )
        {
            return false;
        }

        var remove = new Command(
            [Condition.HasRevision(entry.Key, entry.Record.Revision), index.States.IsUnchanged(owner)],
            [Operation.Delete(entry.Key)]
        );
        return (await lattice.ExecuteAsync(remove, cancellation).ConfigureAwait(false)).Status == CommandStatus.Done;
    }
}
