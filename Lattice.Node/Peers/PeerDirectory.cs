using Lattice.Core.Hosting;
using Lattice.Node.Hosting;
using Lattice.Protocol.Peers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Peers;

/// <summary>The running nodes, including this one, and the way to call those that have its history.</summary>
internal sealed class PeerDirectory(IPeerProcesses processes, IServiceProvider services, TimeProvider time, ILogger<PeerDirectory> logger)
    : IPeerDirectory
{
    public IReadOnlyList<(int Node, PeerProcess Address)> Known => processes.Known;

    /// <summary>The membership database; null if the node's configuration names none.</summary>
    public IMembershipDatabase? Database => services.GetService<IMembershipDatabase>();

    // Lazy, because the connections of the host use this class, and are created before the replicas.
    private ReplicaHost Host => field ??= services.GetRequiredService<ReplicaHost>();

    public IReplicaCalls? Find(int node) => Host.PeerHistories.HasOther(node) ? null : processes.ReplicasOf(node);

    /// <inheritdoc cref="Find"/>
    public IOperatorCalls? FindOperator(int node) => Host.PeerHistories.HasOther(node) ? null : processes.OperatorOf(node);

    /// <inheritdoc cref="IPeerProcesses.DeclareDeadAsync"/>
    public Task DeclareDeadAsync(PeerProcess process) => processes.DeclareDeadAsync(process);

    public Task<T?> AskAsync<T>(int node, Func<IReplicaCalls, ValueTask<T>> query, TimeSpan timeout) =>
        AskAsync(Find(node), query, timeout);

    /// <inheritdoc cref="AskAsync{T}(int, Func{IReplicaCalls, ValueTask{T}}, TimeSpan)"/>
    public Task<T?> AskOperatorAsync<T>(int node, Func<IOperatorCalls, ValueTask<T>> query, TimeSpan timeout) =>
        AskAsync(FindOperator(node), query, timeout);

    /// <summary>Calls a node, and returns whether it has answered. Without an answer, the call may still have had its effect.</summary>
    public async Task<bool> CallOperatorAsync(int node, Func<IOperatorCalls, ValueTask> call)
    {
        if (FindOperator(node) is not { } service)
        {
            return false;
        }

        try
        {
            await call(service);
            return true;
        }
        catch (Exception e) when (UnansweredCall.Is(e))
        {
            return false;
        }
    }

    private async Task<T?> AskAsync<TCalls, T>(TCalls? calls, Func<TCalls, ValueTask<T>> query, TimeSpan timeout)
        where TCalls : class
    {
        try
        {
            return calls is null ? default : await query(calls).AsTask().WaitAsync(timeout, time).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // Callers report the node as silent.
            logger.LogDebug(e, "A call to another node failed");
            return default;
        }
    }
}
