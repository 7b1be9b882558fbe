using Lattice.Grains;
using Lattice.Protocol.Calls;
using Lattice.Protocol.Streams;

namespace Lattice.Client.Gateways;

/// <summary>An open connection to a node.</summary>
/// <param name="node">Id of the node.</param>
/// <param name="requests">The connection for requests.</param>
/// <param name="former">Orleans calls for what an earlier version does not support; null if the node supports everything.</param>
/// <param name="greet">Opens another connection to get the current greeting of a node of an earlier version.</param>
internal sealed class NodeConnection(int node, RequestConnection requests, FormerNode? former, Func<Task<NodeGreeting>> greet)
    : IAsyncDisposable
{
    private ClusterTopology? _greeted = requests.Greeting?.Topology;

    /// <summary>Id of the node.</summary>
    public int Node => node;

    /// <summary>Id of the node's history; 0: it has none.</summary>
    public ulong History => requests.History.Id;

    /// <inheritdoc cref="NodeFeatures.Archive"/>
    public bool HasArchive => requests.Greeting?.Features.HasFlag(NodeFeatures.Archive) == true;

    /// <summary>The node is shutting down: until this time, other gateways are preferred.</summary>
    public long AvoidUntil { get; set; }

    /// <summary>Sends a write batch to a group.</summary>
    public Task<ShardReply> WriteAsync(uint group, ShardRequest request) => requests.SendAsync(RequestKind.Write, group, request);

    /// <summary>Sends a query batch to a group.</summary>
    public Task<ShardReply> QueryAsync(uint group, ShardRequest request)
    {
        RequestKind kind = request.Consistency == ReadConsistency.Local ? RequestKind.LocalQuery : RequestKind.LinearizableQuery;
        return requests.SendAsync(kind, group, request);
    }

    /// <summary>Returns the topology: first that of the greeting, then the current one.</summary>
    public Task<ClusterTopology> TopologyAsync() =>
        Interlocked.Exchange(ref _greeted, null) is { } greeted ? Task.FromResult(greeted) : NextTopologyAsync(knownMap: 0, waitMs: 0);

    /// <inheritdoc cref="IGateway.NextTopologyAsync"/>
    public async Task<ClusterTopology> NextTopologyAsync(ulong knownMap, int waitMs)
    {
        _greeted = null;
        return requests.Greeting switch
        {
            null => await former!.TopologyAsync().ConfigureAwait(false),
            { Features: var features } when features.HasFlag(NodeFeatures.TopologyRequests) => await requests
                .NextTopologyAsync(knownMap, waitMs)
                .ConfigureAwait(false),
            _ => (await greet().ConfigureAwait(false)).Topology,
        };
    }

    /// <summary>Makes a call for status or administration.</summary>
    public Task<TResult> CallAsync<TArguments, TResult>(AdminCall<TArguments, TResult> call, TArguments arguments, TimeSpan timeout) =>
        former?.CallAsync(call, arguments) ?? requests.CallAsync(call, arguments, timeout);

    /// <summary>Completes when the connection has ended, which is immediate if the node's process is killed.</summary>
    public Task WaitForEndAsync() => requests.Ended;

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        requests.Dispose();
        return former?.CloseAsync() ?? ValueTask.CompletedTask;
    }
}
