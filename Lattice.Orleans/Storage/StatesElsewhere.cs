using System.Text;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Orleans.Connections;
using Lattice.Orleans.States;
using Microsoft.Extensions.Logging;
using Orleans.EventSourcing.LogStorage;
using Orleans.EventSourcing.StateStorage;
using Orleans.Transactions;

namespace Lattice.Orleans.Storage;

/// <summary>
/// Refuses to read a state that would be empty or outdated, because the application has removed the provider that has it. Orleans asks a
/// grain storage for transactional states, the logs of LogStorage and the states of StateStorage too.
/// </summary>
internal sealed class StatesElsewhere(string storage, StateRecords states, SiloWarnings warnings)
{
    private volatile bool _hasNoUnfinishedMove;

    /// <summary>Whether Orleans reads a state with this holder in place of another provider.</summary>
    public static bool MayBeOfOtherProvider<T>(IGrainState<T> holder) =>
        (
            Is(typeof(T), typeof(TransactionalStateRecord<>))
            || Is(typeof(T), typeof(LogStateWithMetaData<>))
            || Is(typeof(T), typeof(GrainStateWithMetaData<>))
        ) && !Is(holder.GetType(), typeof(InspectedState<>));

    /// <exception cref="InvalidOperationException">The transactional storage has the state, or a journal is ahead.</exception>
    public Task RequireNotInOtherProviderAsync<T>(StateId id, CancellationToken cancellation) =>
        Is(typeof(T), typeof(TransactionalStateRecord<>))
            ? RequireNoTransactionalStateAsync(id, cancellation)
            : RequireNoLaterJournalAsync(id, isLog: Is(typeof(T), typeof(LogStateWithMetaData<>)), cancellation);

    /// <summary>Call it for a state without a record, in a storage without <c>MoveFrom</c>.</summary>
    /// <exception cref="InvalidOperationException">A former storage may have the state.</exception>
    public async Task RequireNoUnfinishedMoveAsync(StateId id, CancellationToken cancellation)
    {
        if (_hasNoUnfinishedMove)
        {
            return;
        }

        byte[] begun = MoveMarks.Begun(states.Service, storage);
        if (await TryGetAsync(begun, cancellation).ConfigureAwait(false) is { } move)
        {
            if (await TryGetAsync(MoveMarks.Finished(states.Service, storage), cancellation).ConfigureAwait(false) is null)
            {
                throw Refusal(
                    "move",
                    $"The state '{id.Name}' of the grain {id.Grain} is not in Lattice, and may still be in the storage '{move.Text}': no "
                        + $"copy of all states has finished. Set MoveFrom of '{storage}' again, and finish it with CopyAsync. To give up "
                        + $"the states that were not copied, delete the record '{Encoding.UTF8.GetString(begun)}'."
                );
            }

            await TryCloseMoveAsync(begun, cancellation).ConfigureAwait(false);
        }

        _hasNoUnfinishedMove = true;
    }

    private static bool Is(Type type, Type definition) => type.IsGenericType && type.GetGenericTypeDefinition() == definition;

    private async Task RequireNoTransactionalStateAsync(StateId id, CancellationToken cancellation)
    {
        // An empty header: loaded, but never stored.
        byte[] prefix = GrainKeys.PrefixOfSlot(RecordKey.Prefix(states.Service, Folders.Transactions), id.Grain, id.Name);
        if (await TryGetAsync(GrainKeys.HeaderOfTransactionalState(prefix), cancellation).ConfigureAwait(false) is { Value.IsEmpty: false })
        {
            throw Refusal(
                id.Name,
                $"The transactional state '{id.Name}' of the grain {id.Grain} is in Lattice's transactional storage, and would be empty or "
                    + $"outdated in the grain storage '{storage}'. Call AddLatticeTransactionalStateStorage with that name again. To give "
                    + $"the state up, delete the records with the prefix '{Encoding.UTF8.GetString(prefix)}'."
            );
        }
    }

    private async Task RequireNoLaterJournalAsync(StateId id, bool isLog, CancellationToken cancellation)
    {
        byte[] prefix = GrainKeys.PrefixOfJournal(states.Service, id.Grain);
        if (
            await TryGetAsync(GrainKeys.HeadOfJournal(prefix), cancellation).ConfigureAwait(false) is { } head
            && !(isLog && await TryReturnToLogAsync(id, prefix, head, cancellation).ConfigureAwait(false))
        )
        {
            string former = isLog ? "log of LogStorage" : "state of StateStorage";
            throw Refusal(
                id.Name,
                $"The journal of the grain {id.Grain} has changes that its {former} lacks. "
                    + "Use AddLatticeLogConsistencyProvider again. To give these changes up, delete the records with the prefix "
                    + $"'{Encoding.UTF8.GetString(prefix)}'."
            );
        }
    }

    /// <summary>
    /// Ends a journal that is only a copy of the log, which may change from now on. A later activation with Lattice's provider takes the
    /// log over again. Returns false if the journal has more than the log.
    /// </summary>
    private async Task<bool> TryReturnToLogAsync(StateId id, byte[] journal, LatticeRecord head, CancellationToken cancellation)
    {
        (byte[] headKey, byte[] initialKey) = (GrainKeys.HeadOfJournal(journal), GrainKeys.InitialOfJournal(journal));
        LatticeRecord? takenOver = await TryGetAsync(initialKey, cancellation).ConfigureAwait(false);
        if (head.Text != $"0 {takenOver?.Text}" || (await states.ReadAsync(id, cancellation).ConfigureAwait(false)).Bytes is null)
        {
            return false;
        }

        ILatticeClient lattice = await states.ConnectAsync().ConfigureAwait(false);
        var end = new Command([Condition.HasRevision(headKey, head.Revision)], [Operation.Delete(headKey), Operation.Delete(initialKey)]);
        return (await lattice.ExecuteAsync(end, cancellation).ConfigureAwait(false)).Status == CommandStatus.Done;
    }

    /// <summary>A restore of some records deletes the mark of a finished move. That must not reopen a move that is over.</summary>
    private async Task TryCloseMoveAsync(byte[] begun, CancellationToken cancellation)
    {
        ILatticeClient lattice = await states.ConnectAsync().ConfigureAwait(false);
        try
        {
            await lattice.DeleteAsync(begun, cancellation).ConfigureAwait(false);
        }
        catch (LatticeAccessException)
        {
            // This silo may only read. One that may write deletes the mark.
        }
    }

    /// <summary>A token with a grant only for the grain states has stored nothing in the other places.</summary>
    private async Task<LatticeRecord?> TryGetAsync(byte[] key, CancellationToken cancellation)
    {
        ILatticeClient lattice = await states.ConnectAsync().ConfigureAwait(false);
        try
        {
            return await lattice.GetAsync(key, cancellation: cancellation).ConfigureAwait(false);
        }
        catch (LatticeAccessException)
        {
            return null;
        }
    }

    /// <summary>It is a warning too, because LogStorage repeats a failed read without telling the caller.</summary>
    private InvalidOperationException Refusal(string subject, string reason)
    {
        warnings.Add($"elsewhere {storage} {subject}", reason, LogLevel.Error);
        return new InvalidOperationException($"{reason} Nothing was changed.");
    }
}
