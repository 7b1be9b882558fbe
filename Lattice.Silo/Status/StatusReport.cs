using Lattice.Core.Histories;
using Lattice.Grains;
using Lattice.Grains.Access;

namespace Lattice.Silo.Status;

/// <summary>JSON format of <c>lattice status --json</c>, see <c>docs/json-output.md</c>. Fields may only be added.</summary>
public sealed record StatusReport
{
    public required string Cluster { get; init; }

    public required string ClusterId { get; init; }

    /// <summary>Null while the node has none yet.</summary>
    public string? HistoryId { get; init; }

    public required string Health { get; init; }

    public required MajorityReport Majority { get; init; }

    public required int Leader { get; init; }

    public required ComparisonReport Verification { get; init; }

    public required IReadOnlyList<NodeReport> Nodes { get; init; }

    public PlacementReport? Placement { get; init; }

    public IReadOnlyList<string> Problems { get; init; } = [];

    public ArchiveReport? Archive { get; init; }

    /// <summary>Null if there is none.</summary>
    public IReadOnlyList<MirrorReport>? Mirrors { get; init; }

    public IReadOnlyList<string> SecurityWarnings { get; init; } = [];

    /// <summary>Creates the report for all nodes or for one of them.</summary>
    public static StatusReport Of(ClusterView view, int? onlyNode = null) =>
        new()
        {
            Cluster = view.Name,
            Mirrors = view.Mirrors.Count == 0 ? null : view.Mirrors,
            ClusterId = view.ClusterId.ToString("x16", System.Globalization.CultureInfo.InvariantCulture),
            HistoryId = view.HistoryId == 0 ? null : History.Format(view.HistoryId),
            Health = view.Health.ToString(),
            Majority = new MajorityReport(
                view.HasMajority,
                view.ReachableVoters,
                view.Voters,
                view.GroupsWithoutMajority,
                view.GroupsWithoutLeader,
                view.GroupsUndecided,
                view.GroupsUnproven
            )
            {
                AbleToVote = view.AbleVoters,
            },
            Leader = view.Leader,
            Verification = ComparisonReport.Of(view),
            Placement = view.Placement,
            Problems = view.Problems,
            Archive = view.Archive,
            SecurityWarnings = view.SecurityWarnings,
            Nodes = [.. view.Nodes.Where(n => onlyNode is null || n.Status.Node == onlyNode).Select(NodeReport.Of)],
        };
}

/// <summary>Quorum state of the cluster.</summary>
public sealed record MajorityReport(
    bool Present,
    int Reachable,
    int Voters,
    IReadOnlyList<uint> GroupsWithoutMajority,
    IReadOnlyList<uint> GroupsWithoutLeader,
    IReadOnlyList<uint> GroupsUndecided,
    IReadOnlyList<uint> GroupsUnproven
)
{
    /// <summary>Reachable voters that can vote.</summary>
    public required int AbleToVote { get; init; }
}

/// <summary>Results of the verifiers.</summary>
public sealed record ComparisonReport(
    IReadOnlyList<GroupComparisonReport> Groups,
    IReadOnlyList<uint> GroupsWithoutVerifier,
    IReadOnlyList<IncidentReport> OpenIncidents
)
{
    internal static ComparisonReport Of(ClusterView view) =>
        new(
            [.. view.Verifiers.Select(GroupComparisonReport.Of)],
            view.GroupsWithoutVerifier,
            [.. view.OpenIncidents.Select(IncidentReport.Of)]
        );
}

/// <summary>The latest comparison of a group's replicas.</summary>
public sealed record GroupComparisonReport(
    uint Group,
    string Verdict,
    double AgeSeconds,
    ulong Index,
    ulong AgreedIndex,
    double? AgreedAgeSeconds,
    IReadOnlyList<int> Compared,
    IReadOnlyList<int> NotCompared
)
{
    internal static GroupComparisonReport Of(VerifierReport v) =>
        new(
            v.Group,
            v.Verdict,
            Math.Round(v.AgeSeconds, 1),
            v.Index,
            v.AgreedIndex,
            v.AgreedAgeSeconds is { } age ? Math.Round(age, 1) : null,
            v.Compared,
            v.NotCompared
        );
}

public sealed record NodeReport
{
    public required int Node { get; init; }

    public required bool Reachable { get; init; }

    public required bool CaughtUp { get; init; }

    public required bool Member { get; init; }

    public required IReadOnlyList<uint> GroupsWithoutVote { get; init; }

    public required string Role { get; init; }

    public required string Address { get; init; }

    public required string Zone { get; init; }

    public required ulong Applied { get; init; }

    public required ulong Lag { get; init; }

    public required double UptimeSeconds { get; init; }

    public required string Version { get; init; }

    public required int FeatureLevel { get; init; }

    public required int NewestFeatureLevel { get; init; }

    public required bool SyncOnWrite { get; init; }

    public required long DataBytes { get; init; }

    public required long FreeBytes { get; init; }

    public required long VolumeBytes { get; init; }

    public required long ReserveBytes { get; init; }

    public required bool HasNoRoom { get; init; }

    public long Watchers { get; init; }

    public long HistoryBytes { get; init; }

    public required double ClockAheadSeconds { get; init; }

    public required bool Verified { get; init; }

    public required IReadOnlyList<uint> UnprovenGroups { get; init; }

    public required IReadOnlyList<uint> DifferingGroups { get; init; }

    public IReadOnlyList<uint> UncheckedGroups { get; init; } = [];

    public long ScrubbedBytes { get; init; }

    public required IReadOnlyList<GroupReport> Groups { get; init; }

    public required IReadOnlyList<LinkReport> Links { get; init; }

    public required IReadOnlyList<ExpiringCredential> ExpiringCredentials { get; init; }

    public required string TokensFingerprint { get; init; }

    public required string MembershipFailure { get; init; }

    internal static NodeReport Of(NodeView node) =>
        new()
        {
            Node = node.Status.Node,
            Reachable = node.Status.Reachable,
            CaughtUp = node.Condition is NodeCondition.Ready or NodeCondition.NoRoom or NodeCondition.ClockOff,
            Member = node.IsMember,
            GroupsWithoutVote = node.GroupsWithoutVote,
            Role = node.Role.ToString(),
            Address = node.Status.Address,
            Zone = node.Status.Zone,
            Applied = node.Applied,
            Lag = node.Lag,
            UptimeSeconds = Math.Round(node.Status.UptimeSeconds, 1),
            Version = node.Status.Version,
            FeatureLevel = node.Status.Level,
            NewestFeatureLevel = node.Status.NewestLevel,
            SyncOnWrite = node.Status.SyncOnWrite,
            DataBytes = node.Status.DataBytes,
            FreeBytes = node.Status.FreeBytes,
            VolumeBytes = node.Status.VolumeBytes,
            ReserveBytes = node.Status.ReserveBytes,
            HasNoRoom = node.Status.HasNoRoom,
            Watchers = node.Status.Watchers,
            HistoryBytes = node.Status.HistoryBytes,
            ClockAheadSeconds = Math.Round(node.ClockAhead.TotalSeconds),
            Verified = node.Status.Reachable && !node.IsUnverified,
            UnprovenGroups = node.UnprovenGroups,
            DifferingGroups = node.DifferingGroups,
            UncheckedGroups = node.Status.UncheckedGroups,
            ScrubbedBytes = node.Status.ScrubbedBytes,
            Groups = [.. node.Status.Groups.Select(GroupReport.Of)],
            Links = [.. node.Status.Peers.Select(p => new LinkReport(p.Node, p.Alive, Math.Round(p.RoundTripUs, 1), p.FailedSends))],
            ExpiringCredentials = node.Status.ExpiringCredentials,
            TokensFingerprint = node.Status.TokensFingerprint,
            MembershipFailure = node.Status.MembershipFailure,
        };
}

public sealed record GroupReport(
    uint Group,
    string Role,
    ulong Term,
    int Leader,
    ulong Commit,
    ulong Applied,
    ulong LastIndex,
    long LogBytes,
    IReadOnlyList<int> Voters,
    IReadOnlyList<int> Learners,
    string Verification,
    ulong AgreedIndex,
    bool Serves
)
{
    public required double ClockAheadSeconds { get; init; }

    internal static GroupReport Of(GroupStatus g) =>
        new(
            g.Group,
            g.Role,
            g.Term,
            g.Leader,
            g.Commit,
            g.Applied,
            g.LastIndex,
            g.LogBytes,
            g.Voters,
            g.Learners,
            g.Verification,
            g.AgreedIndex,
            g.Serves
        )
        {
            ClockAheadSeconds = Math.Round(g.ClockAheadMs / 1000.0),
        };
}

/// <summary>Connection of a node to another node.</summary>
public sealed record LinkReport(int Node, bool Alive, double RoundTripUs, long FailedSends);
