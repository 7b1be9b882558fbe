using Lattice.Core.Hosting;
using Lattice.Grains.Abstractions.Connections;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Protocol.Peers;
using Microsoft.Extensions.Hosting;

namespace Lattice.Embedded.Peers;

/// <summary>
/// Notifies the replicas when a peer shuts down cleanly. The peer's replicas stop before its silo announces the shutdown. Leaders
/// then choose another node for a leadership transfer, and groups that the peer still led need not wait for the election timeout.
/// </summary>
internal sealed class PeerShutdownListener(
    NodeInfo node,
    IClusterMembershipService membership,
    IPeerProcesses peers,
    PeerLinks links,
    ReplicaHost host
) : BackgroundService
{
    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var told = new HashSet<SiloAddress>();
        try
        {
            await foreach (
                ClusterMembershipSnapshot snapshot in membership.MembershipUpdates.WithCancellation(stoppingToken).ConfigureAwait(false)
            )
            {
                told.RemoveWhere(silo => !snapshot.Members.ContainsKey(silo));
                foreach (ClusterMember member in snapshot.Members.Values)
                {
                    if (member.Status is SiloStatus.ShuttingDown or SiloStatus.Stopping && told.Add(member.SiloAddress))
                    {
                        Tell(member);
                    }
                }
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The node is shutting down.
        }
    }

    private void Tell(ClusterMember member)
    {
        // If the node has already restarted, its silo has another address.
        if (
            NodeInfo.TryParse(member.Name, out int peer)
            && peer != node.Node
            && peers.Known.Any(known => known.Node == peer && known.Address.Equals(SiloProcesses.ProcessOf(member.SiloAddress)))
        )
        {
            links.Of(peer).RecordSilence(SilenceCause.ShutDown);
            host.PeerDown(peer);
        }
    }
}
