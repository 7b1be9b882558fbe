using System.Runtime.CompilerServices;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Orleans.Indexes;
using Lattice.Orleans.States;
using Microsoft.Extensions.Logging;
using Orleans.Storage;

namespace Lattice.Orleans.Storage;

/// <summary>
/// Writes the records of a serialized state with its index entries and outbox items, if the grain has the present revision.
/// </summary>
internal sealed partial class StateWriter(
    StateRecords states,
    StorageIndexes indexes,
    LatticeGrainStorageOptions options,
    SameClusterCheck sameCluster,
    ILogger logger
)
{
    // By the grain's state object. Most activations need no entry.
    private readonly ConditionalWeakTable<object, KnownState> _known = [];

    /// <summary>Call it after a read of an indexed state, so that the next write needs no other.</summary>
    public void NoteEntries(object grainState, LatticeRecord? record, byte[]?[] entries) =>
        _known.GetOrCreateValue(grainState).Entries.Note(record?.Revision, entries, expires: record?.ExpiresAt is not null);

    public void ForgetUnconfirmed(object grainState) => Recall(grainState)?.Unconfirmed.Clear();

    /// <summary>Computes the entries from <paramref name="stored"/>, a copy of the state that was serialized.</summary>
    /// <returns>The new revision.</returns>
    public Task<ulong> CommitAsync<T>(
        StateId id,
        IGrainState<T> grainState,
        object? stored,
        IReadOnlyList<Operation> writes,
        OutboxItem[] items,
        CancellationToken cancellation
    )
    {
        var write = new StateWrite
        {
            Id = id,
            Owner = grainState,
            Records = writes,
            TimeToLive = options.TimeToLiveOf(typeof(T)),
            Items = items,
            UnstoredItems = items,
            Expected = StateETag.Parse(grainState.ETag),
        };
        StateIndex[] own = indexes.Of(typeof(T));
        bool isPlain = items is [] && own is [] && indexes.Layout.AllowsWrites;
        return isPlain ? WriteAsync(write, cancellation) : PrepareAndWriteAsync(write, own, stored, cancellation);
    }

    private static InconsistentStateException Conflict(StateWrite write, LatticeRecord? present)
    {
        string cause =
            present is null && write.TimeToLive is not null
                ? "has expired, or was deleted"
                : "was changed by another activation, an overlapping write or a restore";
        return new InconsistentStateException(
            $"The state '{write.Id.Name}' of the grain {write.Id.Grain} {cause}. Nothing was written.",
            StateETag.Of(present).ToString(),
            write.Expected.ToString()
        );
    }

    private async Task<ulong> PrepareAndWriteAsync(StateWrite write, StateIndex[] own, object? stored, CancellationToken cancellation)
    {
        // Without a new state, other indexes only keep a stale entry. So a full disk, which refuses announcements, can be freed.
        if (write.First.Kind != OperationKind.Delete)
        {
            await indexes.Layout.RequireAnnouncedAsync(cancellation).ConfigureAwait(false);
        }
        else if (own.Length > 0)
        {
            await indexes.Layout.RequireFollowedAsync(cancellation).ConfigureAwait(false);
        }

        write.Entries = [.. own.Select(index => (index, index.EntryOf(write.Id, stored)))];
        return await (write.Items is [] ? Write() : EventRoutes.WriteAsync(write.Items, Write, cancellation)).ConfigureAwait(false);

        Task<ulong> Write() => WriteAsync(write, cancellation);
    }

    private KnownState? Recall(object grainState) => _known.TryGetValue(grainState, out KnownState? known) ? known : null;

    /// <summary>Writes the state's records if the first one is as the grain knows it.</summary>
    /// <returns>The new revision.</returns>
    /// <exception cref="InconsistentStateException">Another activation has changed the record.</exception>
    private async Task<ulong> WriteAsync(StateWrite write, CancellationToken cancellation)
    {
        foreach (OutboxItem item in write.Items)
        {
            await sameCluster.RequireAsync(item.Provider, cancellation).ConfigureAwait(false);
        }

        ILatticeClient lattice = await states.ConnectAsync().ConfigureAwait(false);
        while (true)
        {
            await PrepareEventsAsync(write, cancellation).ConfigureAwait(false);
            await PrepareEntriesAsync(write, cancellation).ConfigureAwait(false);
            CommandResult result;
            try
            {
                result = await ExecuteAsync(lattice, write, cancellation).ConfigureAwait(false);
            }
            catch (Exception e) when (UnconfirmedWrites.IsUnconfirmed(e))
            {
                NoteUnconfirmed(write, e);
                throw;
            }

            if (result.Status == CommandStatus.Done)
            {
                NoteDone(write, result.Revision);
                return result.Revision;
            }

            ContinueFromOwnWrite(write, result.Records[0]);
        }
    }

    private async ValueTask PrepareEventsAsync(StateWrite write, CancellationToken cancellation)
    {
        if (write.Items is [])
        {
            return;
        }

        write.SavedEvents = await _known
            .GetOrCreateValue(write.Owner)
            .Events.PrepareAsync(states, write.First.Key, write.Expected.Revision, write.Items, write.UnstoredItems, cancellation)
            .ConfigureAwait(false);
    }

    private async ValueTask PrepareEntriesAsync(StateWrite write, CancellationToken cancellation)
    {
        if (write.Entries is [])
        {
            return;
        }

        write.EntryChanges = await _known
            .GetOrCreateValue(write.Owner)
            .Entries.ChangesAsync(states, write.Id, write.Expected.Revision, write.Entries, write.TimeToLive, cancellation)
            .ConfigureAwait(false);
        if (write.EntryChanges.Length > 0)
        {
            await indexes.RequireDecidedAsync(write.EntryChanges, cancellation).ConfigureAwait(false);
        }
    }

    private Task<CommandResult> ExecuteAsync(ILatticeClient lattice, StateWrite write, CancellationToken cancellation)
    {
        Command command = write.ToCommand(states.Parts);
        return write is { EntryChanges: [], UnstoredItems: [] }
            ? lattice.ExecuteAsync(command, cancellation)
            : StateCommit.ExecuteAsync(lattice, command, write.EntryChanges, write.UnstoredItems, indexes.Time, cancellation);
    }

    private void NoteUnconfirmed(StateWrite write, Exception failure)
    {
        _known.GetOrCreateValue(write.Owner).Unconfirmed.Add(write.First);

        // Also for the items of an earlier attempt: this write may have replaced the id which showed that they are stored.
        foreach (OutboxItem item in write.Items)
        {
            item.Attempts.Add(StateValue.IdOf(write.First.Value));
        }

        LogUnconfirmed(write.Id.Name, write.Id.Grain, failure.Message);
    }

    private void NoteDone(StateWrite write, ulong revision)
    {
        if (Recall(write.Owner) is not { } known)
        {
            return;
        }

        // Earlier writes can no longer be applied, unless the record did not exist and still does not.
        ulong? stored = write.First.Kind == OperationKind.Put ? revision : null;
        if (stored is not null || write.Expected.Revision is not null)
        {
            known.Unconfirmed.Clear();
        }

        known.Events.Relay(write.Expected.Revision, stored, write.SavedEvents);
        if (write.Entries.Length > 0)
        {
            known.Entries.Note(stored, [.. write.Entries.Select(entry => entry.Entry)], expires: write.TimeToLive is not null);
        }
    }

    /// <summary>Lets the next attempt replace the present record, if an unconfirmed write of this activation has left it.</summary>
    /// <exception cref="InconsistentStateException">None has.</exception>
    private void ContinueFromOwnWrite(StateWrite write, LatticeRecord? present)
    {
        if (Recall(write.Owner)?.Unconfirmed.Explain(present) != true)
        {
            throw Conflict(write, present);
        }

        LogExplained(write.Id.Name, write.Id.Grain);
        string? applied = present is null ? null : StateValue.IdOf(present.Value);
        write.Expected = StateETag.Of(present);
        write.UnstoredItems = Array.FindAll(write.UnstoredItems, item => !item.Attempts.Contains(applied));
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The outcome of a write to the state '{State}' of the grain {Grain} is unknown. The grain can repeat it. {Reason}"
    )]
    private partial void LogUnconfirmed(string state, GrainId grain, string reason);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "An earlier write to the state '{State}' of the grain {Grain} was applied after all. The next write replaces it"
    )]
    private partial void LogExplained(string state, GrainId grain);
}
