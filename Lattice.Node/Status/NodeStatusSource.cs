using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Hosting;
using Lattice.Core.Maintenance;
using Lattice.Core.Replication;
using Lattice.Core.Startup;
using Lattice.Core.Upgrade;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Node.Verifiers;
using Lattice.Node.Withdrawals;

namespace Lattice.Node.Status;

internal sealed class NodeStatusSource(
    NodeInfo node,
    ReplicaHost host,
    MemberDirectory members,
    PeerLinks links,
    NodeProblems problems,
    ArchiveState archive,
    VerifierReports verifiers,
    INodeCredentials credentials,
    NodeWithdrawals withdrawals,
    PeerDirectory peers,
    TimeProvider time
)
{
    public NodeStatus Get()
    {
        HostStatus status = host.Status();
        ScrubStatus scrub = host.Scrub;
        var own = new NodeStatus
        {
            Node = node.Node,
            Reachable = true,
            Address = node.Addresses.GetValueOrDefault(node.Node, ""),
            UptimeSeconds = (time.GetUtcNow() - node.StartedAt).TotalSeconds,
            Version = node.Version,
            Zone = node.Settings.Zone,
            SyncOnWrite = node.Settings.Storage.SyncOnWrite,
            Level = status.Level,
            NewestLevel = FeatureLevels.Newest,
            DataBytes = host.DirectoryBytes,
            FreeBytes = status.Volume.FreeBytes,
            VolumeBytes = status.Volume.TotalBytes,
            ReserveBytes = status.Volume.ReserveBytes,
            HasNoRoom = status.DiskFull,
            Watchers = status.Watchers,
            HistoryBytes = status.HistoryBytes,
            ClockMs = time.GetUtcNow().ToUnixTimeMilliseconds(),
            Groups = [.. status.Replicas.Select(replica => Group(replica, status.Identity))],
            Peers = [.. members.Members().Where(id => id != node.Node).Select(Link)],
            Verifiers = verifiers.Current(),
            ExpiringCredentials = credentials.Expiring,
            TokensFingerprint = credentials.TokensFingerprint,
            Protections = node.Protections.ToArray(),
            SecurityWarnings = credentials.Warnings.ToArray(),
            MembershipFailure = peers.Database?.Failure ?? "",
            IsPaused = host.IsPaused,
            WaitsForErasures = withdrawals.IsDoubted,
            Problems = problems.Find(status).ToArray(),
            UncheckedGroups = scrub.UncheckedGroups.ToArray(),
            ScrubbedBytes = scrub.Bytes,
        };
        return archive.AddTo(own);
    }

    /// <summary>Returns the data groups and their nodes; null before the bootstrap.</summary>
    public ClusterPlacement? GetPlacement()
    {
        SystemCatalog catalog = host.Catalog;
        int[] slots = catalog.CountSlots();
        GroupPlacement Describe(GroupRecord group) =>
            new()
            {
                Group = group.Id,
                Nodes = group.Nodes.ToArray(),
                Slots = slots[group.Id],
                SlotsMoveTo = catalog.NextMove is { } move && move.From == group.Id ? move.To : 0,
            };
        return catalog.IsBootstrapped
            ? new ClusterPlacement
            {
                Replicas = catalog.Replicas,
                IsBalancing = catalog.IsBalancing,
                Groups = [.. catalog.Groups.Select(Describe)],
            }
            : null;
    }

    private GroupStatus Group(ReplicaStatus replica, NodeIdentity self) =>
        new()
        {
            Group = replica.Group,
            Role = replica.Role.ToString(),
            Term = replica.Term,
            Leader = replica.Leader,
            Commit = replica.Commit,
            EarlierCommit = replica.EarlierCommit,
            Applied = replica.Applied.Index,
            LastIndex = replica.LastIndex,
            LogBytes = replica.LogBytes,
            StateBytes = host.Placement.UsageOf(replica.Group).Bytes,
            CopiedBytes = replica.CopiedBytes,
            Voters = [.. replica.Configuration.Voters],
            Learners = [.. replica.Configuration.Learners],
            Verification = replica.Verification.ToString(),
            AgreedIndex = replica.AgreedIndex,
            Serves = replica.Serves,
            ClockAheadMs = (long)replica.ClockAheadMs,
            Incarnation = self.IncarnationIn(replica.Group),
            AcceptedIncarnations = replica.Role == RaftRole.Leader ? AcceptedBy(replica.Configuration) : [],
        };

    private static ulong[] AcceptedBy(Configuration members) =>
        [.. members.Incarnations.Where(member => members.Accepts(member.Key, member.Value)).Select(member => member.Value)];

    private PeerLink Link(int peer)
    {
        PeerLinks.Link link = links.Of(peer);
        return new PeerLink
        {
            Node = peer,
            RoundTripUs = link.RoundTripUs,
            FailedSends = link.FailedSends,
            Alive = link.Alive,
        };
    }
}
