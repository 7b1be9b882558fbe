using Lattice.Core.Hosting;
using Lattice.Node.Hosting;
using Lattice.Protocol.Peers;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Peers;

/// <summary>The running nodes as the membership lists them, including this one, and the way to call them.</summary>
internal abstract class PeerDirectory(TimeProvider time, ILogger logger)
{
    public abstract IReadOnlyList<(int Node, PeerProcess Address)> Known { get; }

    /// <summary>The membership database; null if the node's configuration names none.</summary>
    public abstract IMembershipDatabase? Database { get; }

    protected abstract ReplicaHost Host { get; }

    /// <summary>Returns null if the membership does not list the node as running, or if it has another history.</summary>
    public IReplicaCalls? Find(int node) => Host.PeerHistories.HasOther(node) ? null : ReplicasOf(node);

    /// <inheritdoc cref="Find"/>
    public IOperatorCalls? FindOperator(int node) => Host.PeerHistories.HasOther(node) ? null : OperatorOf(node);

    /// <summary>Removes a process from the membership, so that its grains can be activated elsewhere.</summary>
    public abstract Task DeclareDeadAsync(PeerProcess process);

    /// <summary>Queries a node. Returns the default value if it is down or slow, fails, or runs a version without the call.</summary>
    public Task<T?> AskAsync<T>(int node, Func<IReplicaCalls, ValueTask<T>> query, TimeSpan timeout) =>
        AskAsync(Find(node), query, timeout);

    /// <inheritdoc cref="AskAsync{T}(int, Func{IReplicaCalls, ValueTask{T}}, TimeSpan)"/>
    public Task<T?> AskOperatorAsync<T>(int node, Func<IOperatorCalls, ValueTask<T>> query, TimeSpan timeout) =>
        AskAsync(FindOperator(node), query, timeout);

    protected abstract IReplicaCalls? ReplicasOf(int node);

    protected abstract IOperatorCalls? OperatorOf(int node);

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
