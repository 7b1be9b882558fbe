using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.Indexes;
using Lattice.Orleans.States;

namespace Lattice.Orleans.Storage;

/// <summary>Remembers the index entries of the state that an activation has, so that a write needs no read to replace them.</summary>
internal sealed class KnownEntries
{
    private volatile Known? _known;

    /// <param name="revision">Revision of the stored state.</param>
    /// <param name="entries">Its entry in each index of its type; null: none.</param>
    /// <param name="expires">Whether they may have a time to live.</param>
    public void Note(ulong? revision, byte[]?[] entries, bool expires) => _known = new Known(revision, entries, expires);

    /// <summary>Returns the changes for a write. They are wrong if the state has another revision, but then the write fails.</summary>
    public async ValueTask<EntryChange[]> ChangesAsync(
        StateRecords states,
        StateId id,
        ulong? revision,
        (StateIndex Index, byte[]? Entry)[] after,
        TimeSpan? timeToLive,
        CancellationToken cancellation
    )
    {
        if (_known is not { } before || before.Revision != revision)
        {
            // The grain has come from another silo, or an earlier write was applied late.
            ReadState stored = await states.ReadAsync(id, cancellation).ConfigureAwait(false);
            byte[]?[] entries = await Task.WhenAll(after.Select(next => next.Index.StoredEntryOfAsync(stored, cancellation).AsTask()))
                .ConfigureAwait(false);
            before = new Known(revision, entries, stored.Record?.ExpiresAt is not null);
        }

        for (int i = 0; i < before.Entries.Length; i++)
        {
            // A state from before the index may have a value that is too long for a key. Deleting that key would fail the write.
            if (
                before.Entries[i] is { Length: > RecordKey.MaxBytes } entry
                && !await ExistsAsync(states, entry, cancellation).ConfigureAwait(false)
            )
            {
                before.Entries[i] = null;
            }
        }

        bool renews = before.Expires || timeToLive is not null;
        return [.. after.SelectMany((next, i) => EntryChange.Between(next.Index, id, before.Entries[i], next.Entry, timeToLive, renews))];
    }

    private static async Task<bool> ExistsAsync(StateRecords states, byte[] entry, CancellationToken cancellation)
    {
        ILatticeClient lattice = await states.ConnectAsync().ConfigureAwait(false);
        try
        {
            return await lattice.GetAsync(entry, cancellation: cancellation).ConfigureAwait(false) is not null;
        }
        catch (LatticeRequestException)
        {
            return false;
        }
    }

    private sealed record Known(ulong? Revision, byte[]?[] Entries, bool Expires);
}
