using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Grains.Calls;

namespace Lattice.Grains;

/// <summary>
/// Asks nodes for their status. Orleans' membership cannot change while the system group has no leader, so it does not list nodes that
/// started meanwhile. They are asked over the nodes' own connections.
/// </summary>
public sealed class StatusCollector(
    NodeInfo info,
    NodeStatusSource own,
    PeerDirectory peers,
    MemberDirectory members,
    SystemGroup system,
    ReplicaHost host,
    IMembershipTable table
)
{
    private bool IsMembershipFrozen => host.LeaderOf(SystemCatalog.Group) == 0 && table is not IMembershipDatabase { IsInUse: true };

    /// <summary>Returns the status of a node, which may be this one. A node that does not respond in time is unreachable.</summary>
    public async Task<NodeStatus> AskAsync(int node, TimeSpan timeout)
    {
        if (node == info.Node)
        {
            return own.Get();
        }

        Task<NodeStatus?>? direct = IsMembershipFrozen ? AskDirectlyAsync(node, timeout) : null;
        return await AskSiloAsync(node, timeout)
            ?? (direct is null ? null : await direct)
            ?? new NodeStatus
            {
                Node = node,
                Reachable = false,
                Address = members.AddressOf(node),
            };
    }

    /// <summary>Answers <see cref="SystemRequest.Status"/>.</summary>
    internal static Outcome Answer(NodeStatusSource own) => new(OutcomeKind.Done, CallCodec.Encode(own.Get()), 0);

    private async Task<NodeStatus?> AskSiloAsync(int node, TimeSpan timeout)
    {
        try
        {
            return peers.Find(node) is { } service ? await service.GetStatus().AsTask().WaitAsync(timeout) : null;
        }
        catch (Exception e) when (UnansweredCall.Is(e))
        {
            return null;
        }
    }

    private async Task<NodeStatus?> AskDirectlyAsync(int node, TimeSpan timeout)
    {
        try
        {
            Outcome answer = await system.AskNodeAsync(node, SystemRequest.Status, default).WaitAsync(timeout);

            // Once there is a leader, a node counts only if Orleans reaches it, because operations need that.
            return answer.Kind == OutcomeKind.Done && IsMembershipFrozen ? CallCodec.Decode<NodeStatus>(answer.Result) : null;
        }
        catch (TimeoutException)
        {
            return null;
        }
    }
}
