using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;

namespace Lattice.Node.Peers;

/// <summary>
/// Tells nodes in applications which of them still need a majority while they stop. The nodes ask each other directly. Orleans'
/// membership shows a stop only after the application's other services have ended, and only if the table can be written just then.
/// </summary>
internal sealed class JointStop(ReplicaHost host, MemberDirectory members, PeerRoutes routes)
{
    private volatile bool _needsMajority;

    /// <summary>True from the beginning of the application's stop until its grains are deactivated.</summary>
    public bool NeedsMajority
    {
        get => _needsMajority;
        set => _needsMajority = value;
    }

    /// <summary>Answers <see cref="PeerRequest.NeedsMajority"/>.</summary>
    public Outcome Answer() => new(OutcomeKind.Done, new[] { Convert.ToByte(NeedsMajority) }, 0);

    /// <summary>Returns the other nodes that need a majority. A node that does not answer is not waited for.</summary>
    public async Task<int[]> FindStoppingNodesAsync()
    {
        int[] others = [.. members.Others()];
        Outcome[] answers = await Task.WhenAll(others.Select(node => routes.AskAsync(node, PeerRequest.NeedsMajority, default)))
            .ConfigureAwait(false);
        return [.. others.Where((_, i) => answers[i] is { Kind: OutcomeKind.Done, Result.Span: [1] })];
    }

    /// <summary>
    /// Passes each data group that this node leads to one of <paramref name="nodes"/>. Writes reach the leader of a data group through
    /// its silo, and this node's silo has ended. The system group stays, because its writes use the peer channel.
    /// This node can become a leader again after its own handover, because stopping nodes transfer their leaderships to each other.
    /// </summary>
    public void HandOverTo(int[] nodes)
    {
        foreach (ReplicaStatus replica in host.Status().Replicas.Where(replica => replica.Role == RaftRole.Leader))
        {
            int heir = nodes.FirstOrDefault(replica.Configuration.Voters.Contains);
            if (heir != 0 && replica.Group != SystemCatalog.Group)
            {
                host.Administration.TransferLeadership(replica.Group, heir);
            }
        }
    }
}
