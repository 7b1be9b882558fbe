using Lattice.Client.Core.Gateways;
using Lattice.Grains;
using Lattice.Protocol.Calls;
using Lattice.Simulation.Clients;
using Lattice.Simulation.Cluster;

namespace Lattice.Simulation.Library;

/// <summary>A connection to one node. The node forwards writes to the leader, and reports the shard map that it has applied.</summary>
internal sealed class SimulatedGateway(SimulatedCluster cluster, int node) : IGateway
{
    public int Node => node;

    public bool IsConnected => true;

    public long LastActivity => 0;

    public Task<ShardReply> WriteAsync(uint group, ShardRequest request) => SendAsync(CallKind.ForwardedWrite, group, request);

    public Task<ShardReply> QueryAsync(uint group, ShardRequest request) =>
        SendAsync(request.Consistency == ReadConsistency.Local ? CallKind.LocalQuery : CallKind.LinearizableQuery, group, request);

    public Task<ClusterTopology> TopologyAsync() => AskForTopologyAsync("library: first shard maps");

    // A simulated node does not wait for another map, so the client asks again.
    public Task<ClusterTopology> NextTopologyAsync(ulong knownMap, int waitMs) => AskForTopologyAsync("library: moves followed");

    public Task<TResult> CallAsync<TArguments, TResult>(AdminCall<TArguments, TResult> call, TArguments arguments) =>
        throw new NotSupportedException("Simulated nodes have no grains.");

    public void OnShutdown() { }

    public void Failed() => cluster.Coverage.Count("library: attempts timed out");

    public void Answered() { }

    private Task<ClusterTopology> AskForTopologyAsync(string coverage)
    {
        TaskCompletionSource<ClusterTopology> done = new();
        cluster.Coverage.Count(coverage);
        cluster.Requests.AskForCatalog(node, catalog => done.SetResult(
                new ClusterTopology
                {
                    Name = catalog.Name,
                    ClusterId = catalog.ClusterId,
                    Slots = [.. catalog.Map.Select(range => new SlotRun(range.First, range.Group))],
                }
            ));
        return done.Task;
    }

    private Task<ShardReply> SendAsync(CallKind kind, uint group, ShardRequest request)
    {
        TaskCompletionSource<ShardReply> done = new();
        cluster.Call(node, kind, group, request.Payload, reply => done.SetResult(
                new ShardReply
                {
                    Status =
                        reply.Status == ReplyStatus.Unavailable && IsUnknown(group) ? ShardStatus.NoSuchGroup : Translate(reply.Status),
                    Payload = reply.Payload,
                    Leader = reply.Leader,
                }
            ));
        return done.Task;
    }

    private bool IsUnknown(uint group) => cluster[node].Process?.Core.Catalog.Groups.All(known => known.Id != group) == true;

    private static ShardStatus Translate(ReplyStatus status) =>
        status switch
        {
            ReplyStatus.Ok => ShardStatus.Ok,
            ReplyStatus.Overloaded => ShardStatus.Overloaded,
            ReplyStatus.DiskFull => ShardStatus.DiskFull,
            ReplyStatus.Unknown => ShardStatus.OutcomeUnknown,
            _ => ShardStatus.Unavailable,
        };
}
