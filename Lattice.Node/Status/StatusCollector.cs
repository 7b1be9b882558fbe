using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Protocol.Calls;

namespace Lattice.Node.Status;

/// <summary>
/// Asks nodes for their status. Orleans' membership cannot change while the system group has no leader, so it does not list nodes that
/// started meanwhile. They are asked over the nodes' own connections.
/// </summary>
internal sealed class StatusCollector(
    NodeInfo info,
    NodeStatusSource own,
    PeerDirectory peers,
    MemberDirectory members,
    PeerRoutes routes,
    StartNotices starts,
    ReplicaHost host,
    TimeProvider time
)
{
    private bool IsMembershipFrozen => host.LeaderOf(SystemCatalog.Group) == 0 && peers.Database is not { IsInUse: true };

    /// <summary>Returns the status of all nodes.</summary>
    public async Task<ClusterStatus> GetAsync(int timeoutMs)
    {
        SystemCatalog catalog = host.Catalog;
        var timeout = TimeSpan.FromMilliseconds(Math.Clamp(timeoutMs, 1, 5000));
        SortedSet<int> expected = members.Expected();

        // Includes running nodes that were removed or never added. Terminated silos may be listed for a while.
        NodeStatus[] nodes = await Task.WhenAll(
            expected.Union(peers.Known.Select(known => known.Node)).Order().Select(node => AskAsync(node, timeout))
        );
        return new ClusterStatus
        {
            Name = info.ClusterName,
            ClusterId = catalog.ClusterId,
            HistoryId = host.HistoryId,
            AnsweredBy = info.Node,
            Placement = own.GetPlacement(),
            Nodes = [.. nodes.Where(n => n.Reachable || expected.Contains(n.Node))],
        };
    }

    /// <summary>Returns the status of a node, which may be this one. A node that does not respond in time is unreachable.</summary>
    private async Task<NodeStatus> AskAsync(int node, TimeSpan timeout)
    {
        if (node == info.Node)
        {
            return own.Get();
        }

        Task<NodeStatus?>? direct = IsMembershipFrozen ? AskDirectlyAsync(node, timeout) : null;
        return await peers.AskAsync(node, static peer => peer.GetStatus(), timeout)
            ?? (direct is null ? null : await direct)
            ?? new NodeStatus
            {
                Node = node,
                Reachable = false,
                Address = members.AddressOf(node),
                StartStep = starts.StepOf(node),
            };
    }

    private async Task<NodeStatus?> AskDirectlyAsync(int node, TimeSpan timeout)
    {
        try
        {
            Outcome answer = await routes.AskAsync(node, PeerRequest.Status, default).WaitAsync(timeout, time);

            // Once there is a leader, a node counts only if Orleans reaches it, because operations need that.
            return answer.Kind == OutcomeKind.Done && IsMembershipFrozen ? CallCodec.Decode<NodeStatus>(answer.Result) : null;
        }
        catch (TimeoutException)
        {
            return null;
        }
    }
}
