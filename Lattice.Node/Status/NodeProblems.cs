using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Core.Reports;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Node.Verifiers;
using Lattice.Node.Withdrawals;

namespace Lattice.Node.Status;

/// <summary>What only this node knows to be wrong, for <c>lattice status</c>. Each text has the cause and the way out.</summary>
internal sealed class NodeProblems(
    NodeInfo node,
    ReplicaHost host,
    MemberDirectory members,
    PeerLinks links,
    DuplicateNodes duplicates,
    OtherHistories histories,
    RebuildNotice rebuild,
    ArchiveState archive,
    NodeWithdrawals withdrawals,
    INodeCredentials credentials,
    IEtcdHost etcd
)
{
    /// <summary>Texts about the cluster do not name this node, so that those of several nodes are shown once.</summary>
    public IEnumerable<string> Find(HostStatus status)
    {
        if (status.LogStall > TimeSpan.Zero)
        {
            yield return $"The disk of node {node.Node} has completed no write for {status.LogStall.TotalSeconds:0} s. "
                + "Check the disk and its file system.";
        }

        if (host.IsPaused)
        {
            yield return "The cluster answers no client, because 'lattice admin promote' on a standby has asked it to pause. "
                + "If that command ends without success, the cluster serves again within a minute, provided that it reaches its archive. "
                + "Otherwise make sure that the standby does not serve, and run 'lattice admin resume'.";
        }

        if (withdrawals.IsDoubted)
        {
            yield return NodeWithdrawals.Doubt;
        }

        if (archive.SecondPrimary is { } secondPrimary)
        {
            yield return secondPrimary;
        }

        if (archive.HasForeignSource)
        {
            yield return "[standby] source has the archive of another cluster. One of the two sites was first started without [standby], "
                + "and has begun a cluster of its own. Find out which one has your data. On the other site, stop all nodes, move their "
                + "data directories aside, empty their [archive] target, and start them.";
        }

        if (rebuild.Pending is { } rebuilt)
        {
            yield return $"Node {node.Node} has replaced its data after the divergence {rebuilt.Incident}. Look at the cause in "
                + $"'lattice admin incidents', then run 'lattice admin acknowledge-rebuild {node.Node}'.";
        }

        if (status.DiskFull && new DivergedData(host.Disk, node.DataDirectory).FindLargeFolder() is { } kept)
        {
            yield return $"Node {node.Node} has no room, and keeps its data from before a divergence in {kept}. "
                + "Move that folder to another volume, or delete it if you no longer need it.";
        }

        foreach (string problem in status.OlderPeers)
        {
            yield return problem;
        }

        foreach (int stranger in status.Strangers.Intersect(members.Members()))
        {
            yield return $"Node {stranger} has the data of another cluster, and maybe its only copy. If the other nodes have lost their "
                + $"data and begun anew, stop them, move their data directories aside, and start node {stranger} first. "
                + "If a wrong backup was restored there, move its data directory aside and start it again. "
                + "Otherwise correct the peers in its configuration file.";
        }

        foreach (int other in status.NodesWithOtherHistory)
        {
            yield return RestoreProblems.CannotJoin(other);
        }

        foreach (string problem in histories.Find().Select(other => other.Problem).Concat(duplicates.Problems).Concat(credentials.Problems))
        {
            yield return problem;
        }

        Configuration cluster = status.Replicas is [{ Group: SystemCatalog.Group } system, ..] ? system.Configuration : Configuration.Empty;
        foreach (string problem in histories.FindMissing(cluster, other => other == node.Node || links.Of(other).Alive))
        {
            yield return problem;
        }

        foreach (IGrouping<uint, int> slots in host.FindUnservedSlots())
        {
            yield return $"No group serves {slots.Count()} slots between {slots.Min()} and {slots.Max()}: group {slots.Key} was restored "
                + $"from before they moved to it. {RestoreProblems.Remedy}";
        }

        if (etcd.Damage is { } damage)
        {
            yield return $"etcd's keys cannot be loaded. {damage} Restore the cluster from a backup.";
        }

        if (etcd.Absence is { } absence)
        {
            yield return absence;
        }

        if (etcd.IsFull)
        {
            yield return "etcd's key space has reached [etcd] quota_mb, and rejects all puts. Delete keys or compact the history with "
                + "'etcdctl compaction REVISION', then run 'etcdctl alarm disarm'.";
        }

        // Every round of a recovery begins with all nodes silent.
        ReplicaStatus[] leaderless = [.. status.Replicas.Where(replica => replica.Leader == 0)];
        foreach (int silent in FindAwaited(leaderless).Where(id => id != node.Node && !links.Of(id).Alive))
        {
            yield return $"The recovery waits for node {silent}, which may have more data. Start it if it does not run. "
                + "If it no longer exists, remove it from the peers in the configuration files, "
                + "or let the others continue with 'lattice admin transfer-leadership N'.";
        }

        if (leaderless.Any(replica => replica.NeedsDecision))
        {
            yield return "The recovery waits for a decision, because most nodes have lost their data, or a member was restored from a "
                + "backup that does not fit. 'lattice admin transfer-leadership N' shows the possible loss and lets the cluster continue.";
        }
    }

    /// <summary>
    /// The system group counts first. Until it has a leader, a running node does not answer for a group that is newer than its backup.
    /// </summary>
    internal static IEnumerable<int> FindAwaited(ReplicaStatus[] leaderless) =>
        Array.Find(leaderless, replica => replica.Group == SystemCatalog.Group) is { SilentMembers.Count: > 0 } system
            ? system.SilentMembers
            : leaderless.SelectMany(replica => replica.SilentMembers).Distinct();
}
