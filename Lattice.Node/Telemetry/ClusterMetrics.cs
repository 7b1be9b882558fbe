using System.Collections.Immutable;
using System.Diagnostics.Metrics;
using Lattice.Core.Consensus;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Core.Telemetry;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;

namespace Lattice.Node.Telemetry;

/// <summary>Metrics about the peers and the network. Computed when they are scraped.</summary>
internal sealed class ClusterMetrics
{
    private readonly NodeInfo _node;
    private readonly ReplicaHost _host;
    private readonly MemberDirectory _members;
    private readonly PeerLinks _links;

    public ClusterMetrics(
        LatticeMeter meter,
        NodeInfo node,
        ReplicaHost host,
        MemberDirectory members,
        PeerLinks links,
        RunningOperations operations
    )
    {
        (_node, _host, _members, _links) = (node, host, members, links);
        meter.CreateObservableGauge(
            "lattice_cluster_quorum",
            Quorum,
            "1",
            "Share of the voters that this node reaches, itself included, in the group where it is lowest. 0 without a majority."
        );
        meter.CreateObservableGauge("lattice_cluster_members", () => members.Members().Count, "{node}", "Members of the cluster.");
        meter.CreateObservableGauge(
            "lattice_peer_reachable",
            () => OfPeers(l => l.Alive ? 1 : 0),
            null,
            "1: the peer answered the last probe within a second."
        );
        meter.CreateObservableGauge(
            "lattice_network_round_trip_seconds",
            () => OfPeers(l => l.RoundTripUs / 1e6),
            "s",
            "Round-trip time to the peer, moving average over 30 seconds. 0 before the first probe."
        );
        meter.CreateObservableCounter(
            "lattice_network_errors_total",
            () => OfPeers(l => l.FailedSends),
            "{error}",
            "Failed sends to the peer, and probes without an answer within a second."
        );
        meter.CreateObservableCounter(
            "lattice_network_sent_messages_total",
            () => OfPeers(l => l.SentMessages),
            "{message}",
            "Raft messages sent to the peer."
        );
        meter.CreateObservableCounter(
            "lattice_network_sent_bytes_total",
            () => OfPeers(l => l.SentBytes),
            "By",
            "Bytes of Raft messages sent to the peer."
        );
        meter.CreateObservableCounter(
            "lattice_network_received_frames_total",
            () => OfPeers(l => l.ReceivedFrames),
            "{frame}",
            "Frames received from the peer. A frame carries the waiting Raft messages of all groups."
        );
        meter.CreateObservableCounter(
            "lattice_network_received_bytes_total",
            () => OfPeers(l => l.ReceivedBytes),
            "By",
            "Bytes of Raft messages received from the peer."
        );
        meter.CreateObservableGauge(
            "lattice_network_throughput_sent_bytes_per_second",
            () => OfPeers(l => l.SendRate.PerSecond),
            "By/s",
            "Bytes of Raft messages sent to the peer per second, mean of the last ten seconds."
        );
        meter.CreateObservableGauge(
            "lattice_network_throughput_received_bytes_per_second",
            () => OfPeers(l => l.ReceiveRate.PerSecond),
            "By/s",
            "Bytes of Raft messages received from the peer per second, mean of the last ten seconds."
        );
        meter.CreateObservableGauge(
            "lattice_operations_running",
            () => operations.Count,
            "{operation}",
            "Operations ('lattice admin operations') that run on this node."
        );
        meter.CreateObservableGauge(
            "lattice_start_time_seconds",
            () => node.StartedAt.ToUnixTimeMilliseconds() / 1000.0,
            "s",
            "Unix time at which the node started."
        );
        meter.CreateObservableGauge(
            "lattice_build_info",
            () =>
                new Measurement<int>(
                    1,
                    KeyValuePair.Create<string, object?>("version", node.Version),
                    KeyValuePair.Create<string, object?>("runtime", Environment.Version.ToString())
                ),
            null,
            "Always 1. The labels name the versions of Lattice and .NET."
        );
    }

    private double Quorum()
    {
        double least = 1;

        // A joining node has replicas that do not know their members yet. Those of groups that have moved away are outdated.
        IEnumerable<ReplicaStatus> replicas = _host.Status().Replicas.Where(r => _host.Placement.IsLocal(r.Group));
        foreach (Configuration configuration in replicas.Select(r => r.Configuration).Where(c => !c.Voters.IsEmpty))
        {
            least = Math.Min(least, Reachable(configuration.Voters));
            if (configuration.IsJoint)
            {
                least = Math.Min(least, Reachable(configuration.OutgoingVoters));
            }
        }

        return least;
    }

    private double Reachable(ImmutableSortedSet<int> voters)
    {
        int reached = voters.Count(id => id == _node.Node || _links.Of(id).Alive);
        return 2 * reached > voters.Count ? (double)reached / voters.Count : 0;
    }

    private IEnumerable<Measurement<T>> OfPeers<T>(Func<PeerLinks.Link, T> value)
        where T : struct =>
        _members
            .Members()
            .Where(id => id != _node.Node)
            .Select(id => new Measurement<T>(value(_links.Of(id)), KeyValuePair.Create<string, object?>("peer", id)));
}
