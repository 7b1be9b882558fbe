using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Verification;
using Lattice.Grains;
using Lattice.Node.Status;

namespace Lattice.Silo.Status;

/// <summary>Evaluated state of a cluster, derived from the status of its nodes.</summary>
public sealed record ClusterView
{
    /// <summary>
    /// Age in seconds after which the verifier of an active group counts as missing. It compares every two seconds. If a node hangs,
    /// its verifiers move to another node after about twelve seconds.
    /// </summary>
    internal const double VerifierMissingAfterSeconds = 25;

    // Far more than the time between the answers of two nodes, and too little to cause harm.
    private static readonly TimeSpan ClocksAgreeWithin = TimeSpan.FromMinutes(1);

    public required string Name { get; init; }

    /// <summary>Id of the cluster; 0: not bootstrapped.</summary>
    public required ulong ClusterId { get; init; }

    /// <inheritdoc cref="ClusterStatus.HistoryId"/>
    public ulong HistoryId { get; init; }

    public required ClusterHealth Health { get; init; }

    /// <summary>Whether each group has a majority of its voters and a leader that serves requests.</summary>
    public required bool HasMajority { get; init; }

    /// <summary>Reachable voters of the group that is closest to losing its majority.</summary>
    public required int ReachableVoters { get; init; }

    /// <summary>Reachable voters of that group that can vote.</summary>
    public required int AbleVoters { get; init; }

    /// <summary>Reachable voters of that group that can vote again after their recovery.</summary>
    public int RecoveringVoters { get; init; }

    /// <summary>Number of voters of that group; before the bootstrap, number of configured nodes.</summary>
    public required int Voters { get; init; }

    /// <summary>Whether any reachable node knows the cluster's members.</summary>
    public required bool IsBootstrapped { get; init; }

    /// <summary>Groups that have a majority but no leader.</summary>
    public required IReadOnlyList<uint> GroupsWithoutLeader { get; init; }

    public required IReadOnlyList<uint> GroupsWithoutMajority { get; init; }

    /// <summary>Groups that serve no requests because their replicas differ without a majority.</summary>
    public required IReadOnlyList<uint> GroupsUndecided { get; init; }

    /// <summary>Groups that serve no requests because no other replica has confirmed the leader's state yet.</summary>
    public required IReadOnlyList<uint> GroupsUnproven { get; init; }

    /// <summary>Latest result of each group's verifier. Groups with a missing verifier are omitted.</summary>
    public required IReadOnlyList<VerifierReport> Verifiers { get; init; }

    /// <summary>Groups with a missing verifier.</summary>
    public required IReadOnlyList<uint> GroupsWithoutVerifier { get; init; }

    /// <summary>Groups whose members have contact with a leader, although the leader or most voters did not answer.</summary>
    public IReadOnlyList<uint> GroupsPartlySeen { get; init; } = [];

    /// <summary>Groups whose replicated clock is far ahead of the wall clock, with the difference.</summary>
    public IReadOnlyList<(uint Group, TimeSpan Ahead)> ClocksAhead =>
        [
            .. Nodes
                .SelectMany(n => n.Status.Groups)
                .Where(g => g.RaftRole is RaftRole.Leader && g.ClockAheadMs > ClocksAgreeWithin.TotalMilliseconds)
                .Select(g => (g.Group, TimeSpan.FromMilliseconds(g.ClockAheadMs)))
                .DistinctBy(g => g.Group)
                .OrderBy(g => g.Group),
        ];

    /// <summary>Open incidents, newest first.</summary>
    public IReadOnlyList<Incident> OpenIncidents => [.. Verifiers.SelectMany(v => v.OpenIncidents).OrderByDescending(i => i.At)];

    /// <summary>All members, other running nodes and nodes that are expected to join, ordered by id.</summary>
    public required IReadOnlyList<NodeView> Nodes { get; init; }

    public IReadOnlyList<MirrorReport> Mirrors { get; init; } = [];

    /// <summary>What needs an operator, each with its remedy.</summary>
    public IReadOnlyList<string> Problems { get; init; } = [];

    /// <summary>Null: the cluster has no archive.</summary>
    public ArchiveReport? Archive { get; init; }

    /// <inheritdoc cref="SecurityReport"/>
    public IReadOnlyList<string> SecurityWarnings { get; init; } = [];

    /// <summary>Number of groups that hold data.</summary>
    public int DataGroups { get; init; }

    /// <summary>The node with the role Leader (<see cref="NodeView.Role"/>); 0: none.</summary>
    public int Leader => Nodes.FirstOrDefault(n => n.Role == NodeRole.Leader)?.Status.Node ?? 0;

    /// <summary>The data groups and their nodes; null if the node that answered does not know them.</summary>
    public PlacementReport? Placement { get; init; }

    /// <summary>Number of nodes that refused the connection if no node answered. Their processes do not run.</summary>
    public int RefusingNodes => Nodes.Count(n => n.RefusesConnections);

    /// <summary>
    /// Creates the view for the case that no node answered. A refused connection means that the node does not run. A timeout
    /// means nothing.
    /// </summary>
    /// <param name="name">Name of the cluster.</param>
    /// <param name="nodes">The configured nodes, and whether each refused the connection.</param>
    public static ClusterView Unanswered(string name, IReadOnlyList<(NodeStatus Node, bool Refuses)> nodes) =>
        Of(new ClusterStatus { Name = name, Nodes = [.. nodes.Select(n => n.Node)] }) with
        {
            Health = nodes.Count(n => n.Refuses) > nodes.Count / 2 ? ClusterHealth.Unavailable : ClusterHealth.Unknown,
            Nodes =
            [
                .. nodes.Select(n =>
                    n.Refuses
                        ? new NodeView(n.Node, NodeCondition.Unreachable, NodeRole.Unreachable, 0, 0) { RefusesConnections = true }
                        : new NodeView(n.Node, NodeCondition.Unknown, NodeRole.Unknown, 0, 0)
                ),
            ],
        };

    /// <summary>Evaluates the status of a cluster.</summary>
    /// <param name="ignoresArchive">Whether an archive that takes no writes leaves the health as it is.</param>
    public static ClusterView Of(ClusterStatus status, bool ignoresArchive = false)
    {
        List<NodeStatus> reachable = [.. status.Nodes.Where(n => n.Reachable)];
        List<NodeStatus> informed = reachable.FindAll(ReplicaStates.IsInformed);

        // A group of the catalog counts even if no node reports it: its nodes may be unreachable, or may not have created it yet.
        Dictionary<uint, IReadOnlyList<int>> placed = (status.Placement?.Groups ?? [])
            .Where(g => g.Slots > 0 || g.Nodes.Count > 0)
            .ToDictionary(g => g.Group, g => g.Nodes);
        List<GroupView> groups =
        [
            .. informed
                .SelectMany(n => n.Groups)
                .Select(g => g.Group)
                .Concat(placed.Keys)
                .Append(SystemCatalog.Group)
                .Distinct()
                .Order()
                .Select(g => GroupView.Of(g, reachable, placed.GetValueOrDefault(g))),
        ];
        long clockMs = ClockOf(reachable);

        // A merge leaves a group without slots behind.
        List<GroupView> data = groups.FindAll(g =>
            g.Group != SystemCatalog.Group && status.Placement?.Groups.Any(p => p.Group == g.Group && p.Slots > 0) != false
        );
        int leader = (data is [var only] ? only : groups[0]).Leader;
        List<NodeView> nodes =
        [
            .. WithAllMembers(status.Nodes, groups)
                .OrderBy(n => n.Node)
                .Select(n =>
                    View(n, groups, leader, clockMs) with
                    {
                        LedDataGroups = [.. data.Where(g => g.Leader == n.Node).Select(g => g.Group)],
                    }
                ),
        ];
        bool isBootstrapped = groups[0].Voters.Count > 0;
        GroupView weakest = groups
            .Where(g => g.Voters.Count > 0)
            .OrderBy(g => (double)g.AbleVoters / g.Voters.Count)
            .ThenBy(g => g.Placement.Count > 0)
            .ThenBy(g => g.AbleVoters)
            .FirstOrDefault(groups[0]);
        uint[] withoutMajority = [.. groups.Where(g => !g.HasMajority).Select(g => g.Group)];
        uint[] withoutLeader = [.. groups.Where(g => g.HasMajority && g.Leader == 0).Select(g => g.Group)];
        uint[] undecided = [.. groups.Where(g => g.HasMajority && g.Doubt == GroupDoubt.Undecided).Select(g => g.Group)];
        uint[] unproven = [.. groups.Where(g => g.HasMajority && g.Doubt == GroupDoubt.Unproven).Select(g => g.Group)];

        // A new cluster elects the leader of its system group before it has groups for the slots.
        bool hasDataGroups = data.Count > 0;
        bool serves = hasDataGroups && withoutMajority.Length + withoutLeader.Length + undecided.Length + unproven.Length == 0;
        List<VerifierReport> verifiers =
        [
            .. reachable
                .SelectMany(n => n.Verifiers)
                .Where(v => v.IsIdle || v.AgeSeconds < VerifierMissingAfterSeconds)
                .GroupBy(v => v.Group)
                .Select(g => g.MinBy(v => v.AgeSeconds)!)
                .OrderBy(v => v.Group),
        ];

        IEnumerable<string> ofCluster = isBootstrapped ? RestoreProblems.Find(status, verifiers) : RestoreProblems.FindAwaitedPeers(status);
        var archive = ArchiveReport.Of(informed, clockMs);
        string[] ofArchive = serves && !ignoresArchive && archive?.DescribeOutage() is { } outage ? [outage] : [];
        string[] problems = [.. informed.SelectMany(n => n.Problems).Union(ofCluster), .. ofArchive];
        bool complete =
            problems.Length == 0
            && verifiers.TrueForAll(v => v.OpenIncidents.Count == 0)
            && reachable.TrueForAll(n => n.MembershipFailure.Length == 0)
            && nodes.TrueForAll(n => n.Condition is NodeCondition.Ready or NodeCondition.NotStarted);
        return new ClusterView
        {
            Name = status.Name,
            ClusterId = status.ClusterId,
            HistoryId = status.HistoryId,
            Health =
                !serves || informed.Any(n => n.IsPaused) || informed.All(n => n.WaitsForErasures) ? ClusterHealth.Unavailable
                : complete ? ClusterHealth.Healthy
                : ClusterHealth.Degraded,
            HasMajority = serves,
            ReachableVoters = isBootstrapped ? weakest.ReachableVoters : reachable.Count,
            AbleVoters = isBootstrapped ? weakest.AbleVoters : reachable.Count,
            RecoveringVoters = weakest.RecoveringVoters,
            Voters = isBootstrapped ? weakest.Voters.Count : status.Nodes.Count,
            IsBootstrapped = isBootstrapped,
            GroupsWithoutLeader = withoutLeader,
            GroupsWithoutMajority = withoutMajority,
            GroupsUndecided = undecided,
            GroupsUnproven = unproven,
            Verifiers = verifiers,
            GroupsWithoutVerifier =
            [
                .. groups.Where(g => g.Voters.Count > 0 && !verifiers.Exists(v => v.Group == g.Group)).Select(g => g.Group),
            ],
            GroupsPartlySeen = [.. groups.Where(g => g.IsPartlySeen).Select(g => g.Group)],
            Nodes = nodes,
            Problems = problems,
            Archive = archive,
            SecurityWarnings = SecurityReport.Of(reachable),
            DataGroups = data.Count,
            Placement = status.Placement is { } placement ? PlacementReport.Of(placement, groups) : null,
        };
    }

    /// <summary>Returns the lower median of the nodes' clocks, as the reference.</summary>
    private static long ClockOf(List<NodeStatus> nodes)
    {
        long[] clocks = [.. nodes.Select(n => n.ClockMs).Where(c => c > 0).Order()];
        return clocks.Length == 0 ? 0 : clocks[(clocks.Length - 1) / 2];
    }

    /// <summary>Adds members that the queried node does not know, because its configuration file and state may be outdated.</summary>
    private static IEnumerable<NodeStatus> WithAllMembers(IReadOnlyList<NodeStatus> nodes, List<GroupView> groups) =>
        nodes.Concat(
            groups
                .SelectMany(g => g.Members)
                .Distinct()
                .Where(member => nodes.All(n => n.Node != member))
                .Select(member => new NodeStatus { Node = member })
        );

    private static NodeView View(NodeStatus node, List<GroupView> groups, int leader, long clockMs)
    {
        bool isBootstrapped = groups[0].Voters.Count > 0;
        bool isMember = groups.Exists(g => g.Members.Contains(node.Node));
        if (!node.Reachable)
        {
            NodeRole silent = node.StartStep is null ? NodeRole.Unreachable : NodeRole.Starting;
            return isMember || !isBootstrapped
                ? new NodeView(node, NodeCondition.Unreachable, silent, 0, 0) { IsMember = isMember }
                : new NodeView(node, NodeCondition.NotStarted, NodeRole.NotStarted, 0, 0);
        }

        ulong applied = 0;
        ulong lag = 0;
        bool ready = isMember;
        List<GroupView> own = groups.FindAll(g => g.Needs(node.Node));
        foreach (GroupView group in own)
        {
            GroupStatus? replica = node.Groups.FirstOrDefault(g => g.Group == group.Group);
            applied += replica?.Applied ?? 0;
            lag += isMember ? group.LagOf(replica) : 0;
            ready &=
                group.Voters.Contains(node.Node)
                && replica is { RaftRole: RaftRole.Leader or RaftRole.Follower, Leader: not 0 }
                && group.IsCaughtUp(replica);
        }

        NodeCondition condition =
            ready ? NodeCondition.Ready
            : isMember || !isBootstrapped ? NodeCondition.CatchingUp
            : NodeCondition.Outside;
        var view = new NodeView(node, condition, RoleOf(node, leader), applied, lag)
        {
            IsMember = isMember,
            GroupsWithoutVote = isMember
                ? [.. own.Where(g => g.Voters.Count > 0 && !g.Voters.Contains(node.Node)).Select(g => g.Group)]
                : [],
            ClockAhead = node.ClockMs == 0 ? TimeSpan.Zero : TimeSpan.FromMilliseconds(node.ClockMs - clockMs),
        };

        // A replica that differs from others without a majority makes no progress for that reason, so this condition takes
        // precedence.
        return ready || (isMember && view.DifferingGroups.Count > 0) ? view with { Condition = ConditionOfState(view) } : view;
    }

    private static NodeRole RoleOf(NodeStatus node, int leader) =>
        node.Groups.FirstOrDefault(g => g.Group == SystemCatalog.Group)?.RaftRole switch
        {
            _ when node.Node == leader => NodeRole.Leader,
            RaftRole.Leader or RaftRole.Follower => NodeRole.Follower,
            RaftRole.PreCandidate or RaftRole.Candidate => NodeRole.Candidate,
            RaftRole.Learner => NodeRole.Learner,
            RaftRole.Recovering => NodeRole.Recovering,
            RaftRole.Removed => NodeRole.Removed,
            _ => NodeRole.Starting,
        };

    /// <summary>
    /// An unproven replica that serves requests is the only replica of its group. No other replica could confirm its state.
    /// </summary>
    private static NodeCondition ConditionOfState(NodeView node) =>
        node switch
        {
            { DifferingGroups.Count: > 0 } => NodeCondition.Differs,
            _ when node.Status.Groups.Any(g => g.State is VerificationState.Unproven && !g.Serves) => NodeCondition.Unproven,
            { Status.HasNoRoom: true } => NodeCondition.NoRoom,
            _ when node.ClockAhead.Duration() > ClocksAgreeWithin => NodeCondition.ClockOff,
            _ => NodeCondition.Ready,
        };
}
