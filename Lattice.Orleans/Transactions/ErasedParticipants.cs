using Lattice.Orleans.Connections;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Orleans.Transactions;

/// <summary>
/// Keeps an erased grain out of new transactions. If only its store were refused, Orleans would drop the transactions that wait behind
/// that one, and their other grains would stay locked until a timeout.
/// </summary>
internal sealed class ErasedParticipants(ProviderClients clients, IOptions<ClusterOptions> cluster) : IIncomingGrainCallFilter
{
    public Task Invoke(IIncomingGrainCallContext context) =>
        context.Request is TransactionRequestBase { TransactionOption: not (TransactionOption.Suppress or TransactionOption.NotAllowed) }
        && clients.Closed.FindRefusal(cluster.Value.ServiceId, context.TargetId) is { } refusal
            ? Task.FromException(new InvalidOperationException(refusal))
            : context.Invoke();
}
