using Lattice.Client;
using Lattice.Orleans.States;
using Lattice.Orleans.Streams;

namespace Lattice.Orleans.Storage;

/// <summary>
/// Numbers the events that are saved beside the state of an activation, and keeps their order. A write that this activation has not seen
/// succeed may have left events behind. These are read and passed to the relay before any new one. While the state has no other writes, no
/// read is needed.
/// </summary>
internal sealed class RelayedEvents
{
    // While the state has this revision, these relays have all its events.
    private ulong? _revision;
    private Dictionary<OutboxRelay, ulong>? _nextNumbers;

    /// <summary>Returns the records for a write. They are wrong if the state has another revision, but then the write fails.</summary>
    /// <param name="states">The states of the storage.</param>
    /// <param name="key">Key of the state.</param>
    /// <param name="revision">The revision that the write requires.</param>
    /// <param name="items">All items of the write.</param>
    /// <param name="unstored">Those that no earlier attempt has stored.</param>
    /// <param name="cancellation">Ends the wait for a relay.</param>
    /// <exception cref="LatticeOverloadedException">Too many events wait for a queue.</exception>
    public async ValueTask<(OutboxRelay Relay, SavedEvent[] Events)[]> PrepareAsync(
        StateRecords states,
        ReadOnlyMemory<byte> key,
        ulong? revision,
        OutboxItem[] items,
        OutboxItem[] unstored,
        CancellationToken cancellation
    )
    {
        if (!Array.Exists(items, item => item is OutboxEvent { Relay: not null }))
        {
            return [];
        }

        if (_nextNumbers is null || revision is null || _revision != revision)
        {
            (_revision, _nextNumbers) = (revision, []);
        }

        List<(OutboxRelay, SavedEvent[])> records = [];
        foreach (
            IGrouping<OutboxRelay, OutboxEvent> queue in items.OfType<OutboxEvent>().Where(e => e.Relay is not null).GroupBy(e => e.Relay!)
        )
        {
            OutboxRelay relay = queue.Key;
            await relay.WaitForRoomAsync(cancellation).ConfigureAwait(false);
            byte[] prefix = relay.Saved.PrefixOf(key.Span);
            if (!_nextNumbers.TryGetValue(relay, out ulong next))
            {
                next = await RelayEarlierAsync(states, relay, prefix, cancellation).ConfigureAwait(false);
            }

            records.Add(
                (relay, [.. queue.Where(unstored.Contains).Select(e => new SavedEvent(SavedEvents.NewKey(prefix, next++), e.Value))])
            );
            _nextNumbers[relay] = next;
        }

        return [.. records];
    }

    /// <summary>Call this after each successful write, also one without events.</summary>
    /// <param name="before">The revision that the write has required.</param>
    /// <param name="after">The new one; null if the record is deleted.</param>
    /// <param name="saved">The result of <see cref="PrepareAsync"/>.</param>
    public void Relay(ulong? before, ulong? after, (OutboxRelay Relay, SavedEvent[] Events)[] saved)
    {
        foreach ((OutboxRelay relay, SavedEvent[] events) in saved)
        {
            relay.Add(events);
        }

        // Another activation may have written and deleted an absent record. Its events were read only if this write had some too.
        if (_revision == before && (before is not null || saved.Length > 0))
        {
            _revision = after;
        }
    }

    /// <summary>Returns the number for the next event of the state.</summary>
    private static async Task<ulong> RelayEarlierAsync(
        StateRecords states,
        OutboxRelay relay,
        byte[] prefix,
        CancellationToken cancellation
    )
    {
        ILatticeClient lattice = await states.ConnectAsync().ConfigureAwait(false);
        SavedEvent[] earlier = await SavedEvents.ReadAsync(lattice, prefix, cancellation).ConfigureAwait(false);
        relay.Add(earlier);

        // Numbers do not begin anew, because a sweep may be between two pages of events that are gone by now.
        return Math.Max((ulong)DateTime.UtcNow.Ticks, earlier is [.., var last] ? SavedEvents.NumberOf(last) + 1 : 0);
    }
}
