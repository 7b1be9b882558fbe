using Lattice.Client;
using Lattice.Orleans.Serializers;

namespace Lattice.Orleans.Journals;

/// <summary>The appends that lead to a head.</summary>
/// <param name="Head">The head.</param>
/// <param name="Start">The version before the first of them.</param>
/// <param name="Ends">The last version of each; null if no other append lies between them.</param>
internal sealed record AppendChain(JournalHead Head, int Start, HashSet<int>? Ends)
{
    public bool Covers(int after, int end) => Start <= after && end <= Head.Version;

    public bool Has(StoredAppend append) => Ends?.Contains(append.End) != false;
}

/// <summary>
/// Reads the events of a journal. A restore takes the head back and leaves later appends in place. When the head has passed them again,
/// they lie between the valid ones. The head names a valid append, and each valid one begins where the one before it ends. So the valid
/// ones are found by going back from the head.
/// </summary>
internal sealed class JournalReader<TEvent>(GrainJournal journal, StateSerializer serializer, GrainId grain)
{
    /// <summary>
    /// Passes all events after a version to an action, and reads each once. That succeeds unless a restore has left other appends, or one
    /// is missing or unreadable. Then it returns null, and the action may have got undone events.
    /// </summary>
    public async Task<AppendChain?> TryReadInOnePassAsync(JournalHead head, int after, Action<TEvent> take)
    {
        int version = after;
        await foreach (StoredAppend append in journal.ScanAsync(head, after).ConfigureAwait(true))
        {
            List<TEvent> events;
            try
            {
                events = await ReadAsync(append).ConfigureAwait(true);
            }
            catch (Exception e) when (e is not LatticeException)
            {
                return null;
            }

            if (append.End - events.Count != version)
            {
                return null;
            }

            events.ForEach(take);
            version = append.End;
        }

        return version == head.Version ? new AppendChain(head, after, Ends: null) : null;
    }

    /// <summary>Finds the appends with the events after a version.</summary>
    /// <exception cref="InvalidOperationException">One of them is missing or unreadable.</exception>
    public async Task<AppendChain> FindChainAsync(JournalHead head, int after)
    {
        Dictionary<int, (int Events, Exception? Failure)> stored = [];
        await foreach (StoredAppend append in journal.ScanAsync(head, after).ConfigureAwait(true))
        {
            try
            {
                stored[append.End] = ((await ReadAsync(append).ConfigureAwait(true)).Count, null);
            }
            catch (Exception e) when (e is not LatticeException)
            {
                // That is harmless if the append was undone, for example with the version that knew its type.
                stored[append.End] = (0, e);
            }
        }

        HashSet<int> ends = [];
        int version = head.Version;
        while (version > after)
        {
            (int events, Exception? failure) = stored.GetValueOrDefault(version);
            if (failure is not null)
            {
                throw new InvalidOperationException($"The event {version} of the grain {grain} cannot be read: {failure.Message}", failure);
            }

            if (events == 0)
            {
                throw Missing(stored.Keys.Where(end => end < version).Append(after).Max() + 1);
            }

            ends.Add(version);
            version -= events;
        }

        return new AppendChain(head, version, ends);
    }

    /// <summary>Passes the events after one version and up to another to an action, in the caller's context.</summary>
    public async Task ReadAsync(AppendChain chain, int after, int end, Action<TEvent> take)
    {
        int version = after;
        await foreach (
            StoredAppend append in journal.ScanAsync(chain.Head, after, wanted: end - after).Where(chain.Has).ConfigureAwait(true)
        )
        {
            List<TEvent> events = await ReadAsync(append).ConfigureAwait(true);
            int start = append.End - events.Count;
            if (start > version)
            {
                break;
            }

            for (; version < Math.Min(append.End, end); version++)
            {
                take(events[version - start]);
            }

            if (version == end)
            {
                break;
            }
        }

        if (version < end)
        {
            throw Missing(version + 1);
        }
    }

    private async Task<List<TEvent>> ReadAsync(StoredAppend append)
    {
        var events = new BinaryData(await journal.ReadEventsAsync(append).ConfigureAwait(true));
        return await serializer.ReadAsync<List<TEvent>>(events, CancellationToken.None).ConfigureAwait(true);
    }

    private InvalidOperationException Missing(int version) =>
        new($"The event {version} of the grain {grain} is missing. Restore its records, or deactivate it if it was just restored.");
}
