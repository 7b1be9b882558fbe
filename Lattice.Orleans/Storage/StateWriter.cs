using System.Runtime.CompilerServices;
using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Orleans.Indexes;
using Lattice.Orleans.States;
using Lattice.Orleans.Streams;
using Lattice.Protocol.Applications;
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
    ) =>
        items is [] && indexes.Layout.AllowsWrites && indexes.Of(typeof(T)) is []
            ? WriteAsync(id, grainState, writes, entries: [], items, cancellation)
            : PrepareAndWriteAsync(id, grainState, stored, writes, items, cancellation);

    private async Task<ulong> PrepareAndWriteAsync<T>(
        StateId id,
        IGrainState<T> grainState,
        object? stored,
        IReadOnlyList<Operation> writes,
        OutboxItem[] items,
        CancellationToken cancellation
    )
    {
        StateIndex[] own = indexes.Of(typeof(T));
        if (stored is not null && StateSet.Decode(own[0].LocalKinds, id.Encode()) is null)
        {
            throw new InvalidOperationException(
                $"The state '{id.Name}' of the grain {id.Grain} has an indexed type, but its class is generic, or does not declare it with "
                    + "[PersistentState] or Grain<T>. The index could not be built for it. Nothing was written."
            );
        }

        // Without a new state, other indexes only keep a stale entry. So a full disk, which refuses announcements, can be freed.
        if (writes[0].Kind != OperationKind.Delete)
        {
            await indexes.Layout.RequireAnnouncedAsync(cancellation).ConfigureAwait(false);
        }
        else if (own.Length > 0)
        {
            await indexes.Layout.RequireFollowedAsync(cancellation).ConfigureAwait(false);
        }

        (StateIndex, byte[]?)[] entries = own.Length == 0 ? [] : [.. own.Select(index => (index, index.EntryOf(id, stored)))];
        return await (items is [] ? Write() : EventRoutes.WriteAsync(items, Write, cancellation)).ConfigureAwait(false);

        Task<ulong> Write() => WriteAsync(id, grainState, writes, entries, items, cancellation);
    }

    private KnownState? Recall(object grainState) => _known.TryGetValue(grainState, out KnownState? known) ? known : null;

    /// <summary>Writes the state's records if the first one is as the grain knows it.</summary>
    /// <returns>The new revision.</returns>
    /// <exception cref="InconsistentStateException">Another activation has changed the record.</exception>
    private async Task<ulong> WriteAsync<T>(
        StateId id,
        IGrainState<T> state,
        IReadOnlyList<Operation> writes,
        (StateIndex Index, byte[]? Entry)[] entries,
        OutboxItem[] items,
        CancellationToken cancellation
    )
    {
        foreach (OutboxItem item in items)
        {
            await sameCluster.RequireAsync(item.Provider, cancellation).ConfigureAwait(false);
        }

        OutboxItem[] unstored = items;
        ILatticeClient lattice = await states.ConnectAsync().ConfigureAwait(false);
        (Operation write, TimeSpan? timeToLive) = (writes[0], options.TimeToLiveOf(typeof(T)));
        var known = StateETag.Parse(state.ETag);
        KnownState? memory = entries.Length + items.Length > 0 ? _known.GetOrCreateValue(state) : Recall(state);
        while (true)
        {
            Condition unchanged = known.Matches(write.Key);
            IEnumerable<Operation> deletes = Enumerable
                .Range(writes.Count, Math.Max(0, known.Parts + 1 - writes.Count))
                .Select(part => Operation.Delete(states.Parts.KeyOf(write.Key.ToArray(), part)));
            (OutboxRelay Relay, SavedEvent[] Events)[] saved = items is []
                ? []
                : await memory!.Events.PrepareAsync(states, write.Key, known.Revision, items, unstored, cancellation).ConfigureAwait(false);
            IEnumerable<Operation> events = saved.SelectMany(queue => queue.Events).Select(e => Operation.Put(e.Key, e.Value));
            var command = new Command([unchanged], [.. writes, .. deletes, .. events]);
            EntryChange[] changes =
                entries.Length == 0
                    ? []
                    : await memory!
                        .Entries.ChangesAsync(states, id, known.Revision, entries, timeToLive, cancellation)
                        .ConfigureAwait(false);
            if (changes.Length > 0)
            {
                await indexes.RequireDecidedAsync(changes, cancellation).ConfigureAwait(false);
            }

            CommandResult result;
            try
            {
                result = await (
                    changes.Length + unstored.Length == 0
                        ? lattice.ExecuteAsync(command, cancellation)
                        : StateCommit.ExecuteAsync(lattice, command, changes, unstored, cancellation)
                ).ConfigureAwait(false);
            }
            catch (Exception e) when (UnconfirmedWrites.IsUnconfirmed(e))
            {
                _known.GetOrCreateValue(state).Unconfirmed.Add(write);

                // Also for the items of an earlier attempt: this write may have replaced the id which showed that they are stored.
                Array.ForEach(items, item => item.Attempts.Add(StateValue.IdOf(write.Value)));
                LogUnconfirmed(id.Name, id.Grain, e.Message);
                throw;
            }

            if (result.Status == CommandStatus.Done)
            {
                // Earlier writes can no longer be applied, unless the record did not exist and still does not.
                if (write.Kind == OperationKind.Put || unchanged.Kind == ConditionKind.RevisionEquals)
                {
                    Recall(state)?.Unconfirmed.Clear();
                }

                ulong? stored = write.Kind == OperationKind.Put ? result.Revision : null;
                memory?.Events.Relay(known.Revision, stored, saved);
                if (entries.Length > 0)
                {
                    memory!.Entries.Note(stored, [.. entries.Select(entry => entry.Entry)], expires: timeToLive is not null);
                }

                return result.Revision;
            }

            LatticeRecord? present = result.Records[0];
            if (Recall(state)?.Unconfirmed.Explain(present) != true)
            {
                throw new InconsistentStateException(
                    $"The state '{id.Name}' of the grain {id.Grain} "
                        + (
                            present is null && timeToLive is not null
                                ? "has expired, or was deleted."
                                : "was changed by another activation, an overlapping write or a restore."
                        )
                        + " Nothing was written.",
                    StateETag.Of(present).ToString(),
                    known.ToString()
                );
            }

            LogExplained(id.Name, id.Grain);
            known = StateETag.Of(present);
            unstored = Array.FindAll(unstored, item => !item.Attempts.Contains(present is null ? null : StateValue.IdOf(present.Value)));
        }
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
