using Orleans.Storage;
using Orleans.Transactions;
using Orleans.Transactions.Abstractions;

namespace Lattice.Orleans.Transactions;

/// <summary>Lets the transactions of a failed store end at once with its exception, where Orleans would let them time out.</summary>
/// <param name="storage">Stores the state.</param>
/// <param name="name">Name of the state.</param>
/// <param name="grain">The activation.</param>
internal sealed class ReportingStorage<TState>(ITransactionalStateStorage<TState> storage, string name, IGrainContext grain)
    : ITransactionalStateStorage<TState>
    where TState : class, new()
{
    public Task<TransactionalStorageLoadResponse<TState>> Load() => storage.Load();

    public async Task<string> Store(
        string? expectedETag,
        TransactionalStateMetaData metadata,
        List<PendingTransactionState<TState>>? statesToPrepare,
        long? commitUpTo,
        long? abortAfter
    )
    {
        try
        {
            return await storage.Store(expectedETag, metadata, statesToPrepare, commitUpTo, abortAfter).ConfigureAwait(true);
        }
        catch (InconsistentStateException conflict)
        {
            ReportToManagers(statesToPrepare, conflict);

            // Orleans loads the state again after any exception. After this type it also deactivates the grain, which then no longer
            // takes the message that aborts a running call's transaction. That call and the deactivation would wait for each other.
            throw new InvalidOperationException(conflict.Message, conflict);
        }
        catch (Exception failure)
        {
            ReportToManagers(statesToPrepare, failure);
            throw;
        }
    }

    /// <summary>A state without a manager belongs to a transaction that this grain manages. Orleans passes the exception to that.</summary>
    private void ReportToManagers(List<PendingTransactionState<TState>>? prepared, Exception failure)
    {
        foreach (PendingTransactionState<TState> state in prepared?.Where(state => state.TransactionManager.Reference is not null) ?? [])
        {
            FailedPrepares.Report(state, new ParticipantId(name, grain.GrainReference, ParticipantId.Role.Resource), failure);
        }
    }
}
