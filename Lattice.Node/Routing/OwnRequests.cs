namespace Lattice.Node.Routing;

internal sealed class OwnRequests(ShardRouter router, GroupRoutes routes) : IOwnRequests
{
    public int LeaderOf(uint group) => routes.LeaderOf(group);

    public Task LeaderChange(uint group, int known) => routes.LeaderChange(group, known);

    public void ReportNotLeader(uint group, int node) => routes.Observe(group, node, reply: null);

    public ValueTask<ShardReply> WriteAsync(uint group, ShardRequest request) => router.WriteOwnAsync(group, request);

    public Task<ShardReply> QueryAsync(uint group, ShardRequest request) => router.QueryAsync(group, request);
}
