using System.Collections.Concurrent;
using Lattice.Client;
using Orleans.Transactions;
using Orleans.Transactions.Abstractions;

namespace Lattice.Orleans.Transactions;

/// <summary>
/// Tells the caller of a transaction why a participant could not store its prepared state. Orleans lets such a transaction time out, and
/// its messages have no place for an exception. So the participant votes against it, with the exception in the request's context. On the
/// silo of the transaction's manager, this filter makes that exception the answer to the commit.
/// </summary>
internal sealed class FailedPrepares : IIncomingGrainCallFilter
{
    private const string ContextKey = "lattice.failed-prepare";

    // A reason stays only if its commit has ended before the vote, or never arrives.
    private const int MaxReasons = 1_000;

    private readonly ConcurrentDictionary<Guid, Exception> _reasons = new();

    /// <summary>
    /// Votes against the transaction of a state. That is safe even if the state was stored after all: a participant votes for a
    /// transaction only after a successful store, and the manager needs all votes.
    /// </summary>
    public static void Report<TState>(PendingTransactionState<TState> state, ParticipantId participant, Exception failure)
        where TState : class, new()
    {
        // Orleans may be unable to send the exception of a serializer.
        RequestContext.Set(ContextKey, failure as LatticeException ?? (Exception)new InvalidOperationException(failure.Message));
        ParticipantId manager = state.TransactionManager;
        manager
            .Reference.AsReference<ITransactionManagerExtension>()
            .Prepared(manager.Name, Guid.Parse(state.TransactionId), state.TimeStamp, participant, TransactionalStatus.CommitFailure)
            .Ignore();
        RequestContext.Remove(ContextKey);
    }

    public Task Invoke(IIncomingGrainCallContext context)
    {
        if (context.Request.GetInterfaceType() != typeof(ITransactionManagerExtension))
        {
            return context.Invoke();
        }

        if (context.MethodName == nameof(ITransactionManagerExtension.PrepareAndCommit))
        {
            return CommitAsync(context);
        }

        if (RequestContext.Get(ContextKey) is Exception reason)
        {
            RequestContext.Remove(ContextKey);
            Note(TransactionOf(context), reason);
        }

        return context.Invoke();
    }

    private static Guid TransactionOf(IIncomingGrainCallContext context) => (Guid)context.Request.GetArgument(1)!;

    private void Note(Guid transaction, Exception reason)
    {
        if (_reasons.Count >= MaxReasons)
        {
            _reasons.Clear();
        }

        _reasons[transaction] = reason;
    }

    private async Task CommitAsync(IIncomingGrainCallContext context)
    {
        Guid transaction = TransactionOf(context);
        await context.Invoke().ConfigureAwait(true);
        if (context.Result is not TransactionalStatus.Ok && _reasons.TryRemove(transaction, out Exception? reason))
        {
            throw reason;
        }
    }
}
