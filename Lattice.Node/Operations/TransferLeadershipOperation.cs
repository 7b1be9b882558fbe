using System.Globalization;
using System.Text;
using Lattice.Protocol.Peers;

namespace Lattice.Node.Operations;

/// <summary>
/// Transfers the leadership of all groups to one node. If groups have no leader because a majority was lost, first forces an
/// election among the remaining members. The operator has to confirm the possible data loss for that.
/// </summary>
internal sealed class TransferLeadershipOperation(
    OperationRequest request,
    ClusterObserver observer,
    LeadershipMoves moves,
    Func<GroupObservation, Task> force
) : IOperation
{
    // A new leader is normally elected within this time after a failure.
    internal static readonly TimeSpan ElectionTimeout = TimeSpan.FromSeconds(4);
    internal static readonly TimeSpan ForcedTimeout = TimeSpan.FromSeconds(30);

    // After a forced recovery, the leader first has to restore the votes of the other members. If it cannot compare its state with any
    // of them, it sends them no snapshot for 30 s.
    internal static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan AgreementTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan MovesTimeout = TimeSpan.FromSeconds(60);
    internal static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(2);

    /// <inheritdoc/>
    public IReadOnlyList<string> LockedResources => [OperationCatalog.Cluster];

    /// <inheritdoc/>
    public IReadOnlyList<OperationStep> Steps =>
        [
            new("elect missing leaders", ElectAsync),
            new("set the preferred leader", (progress, cancellation) =>
                moves.PreferAsync(request.Node, progress, request.IsConfirmed ? CatchUpTimeout : AgreementTimeout, cancellation)
            ),
            new("transfer leaderships", MoveAsync),
        ];

    /// <inheritdoc/>
    public async Task<OperationPlan> PlanAsync(bool isCorrection, CancellationToken cancellation) =>
        PlanFor(request, await observer.WaitForLeadersAsync(ElectionTimeout, cancellation));

    /// <summary>Plans the transfer, after the groups had time to elect leaders.</summary>
    public static OperationPlan PlanFor(OperationRequest request, ClusterSnapshot latest)
    {
        if (!latest.Nodes.ContainsKey(request.Node))
        {
            return new OperationPlan
            {
                Refusal =
                    $"Node {request.Node} does not respond, or is not in this cluster: 'lattice status' shows the nodes. Nothing was done.",
            };
        }

        if (latest.System.Members.Voters.Count == 0)
        {
            return new OperationPlan { Warning = DescribeBootstrap(latest), Confirmation = "yes" };
        }

        if (latest.Leaderless.Count > 0)
        {
            return new OperationPlan { Warning = DescribeDataLoss(latest), Confirmation = "yes" };
        }

        uint[] withoutVote =
        [
            .. latest.Groups.Where(g => g.IsOn(request.Node) && !g.Members.Voters.Contains(request.Node)).Select(g => g.Group),
        ];

        // After a forced election, a node that was empty gets its vote only when it has caught up.
        return withoutVote.Length == 0 || request.IsConfirmed
            ? OperationPlan.Go
            : new OperationPlan
            {
                Refusal =
                    $"Node {request.Node} has no vote in group {string.Join(", ", withoutVote)}, so it cannot lead it: "
                    + "it has not caught up yet, or was removed. "
                    + $"See 'lattice status {request.Node}'; try again when it is ready. Nothing was done.",
            };
    }

    /// <inheritdoc/>
    public bool Replaces(OperationRequest running) =>
        running.Kind == OperationKind.BalanceLeaders || (running.Kind == OperationKind.TransferLeadership && running.Node != request.Node);

    /// <inheritdoc/>
    public async Task<string> RollBackAsync(StepProgress progress, CancellationToken cancellation)
    {
        string outcome = await moves.RollBackAsync(progress, AgreementTimeout, cancellation);
        return request.IsConfirmed ? $"{outcome} Data that was discarded to elect leaders stays lost." : outcome;
    }

    private static string DescribeBootstrap(ClusterSnapshot latest) =>
        $"Node {string.Join(", ", latest.Nodes.Keys)} will begin a new, empty cluster, if they are a majority of the peers. "
        + "A node that does not respond can join it later, but only if it has no data. "
        + "If there was a cluster before, do not continue: start the node that still has its data, or restore a backup.";

    /// <summary>Describes the log position of each replica of the groups without a leader, and the possible data loss.</summary>
    private static string DescribeDataLoss(ClusterSnapshot latest)
    {
        var text = new StringBuilder();
        text.Append(
            CultureInfo.InvariantCulture,
            $"There is no leader in group {string.Join(", ", latest.Leaderless)}: "
                + $"too few members respond, or still have the data that they acknowledged, for a majority.\n"
        );
        foreach (GroupObservation group in latest.Groups.Where(g => g is { Leader: 0, Replicas.Count: > 0 }))
        {
            text.Append(CultureInfo.InvariantCulture, $"  group {group.Group}:");
            foreach (int member in group.Members.Voters.Union(group.Replicas.Keys).Order())
            {
                text.Append(CultureInfo.InvariantCulture, $" node {member} {DescribeLog(latest, group, member)};");
            }

            text.Length--;
            text.Append('\n');
        }

        text.Append(
            "The most up-to-date node that responds will lead each group. Data that exists only on unresponsive nodes, "
                + "or existed on nodes that are empty now, is lost permanently, including acknowledged writes. "
                + "A node that returns later receives the data of the others. "
                + "If it has writes that they lack, it stops instead, and says how to go on. "
                + "That holds whenever it meets one of these nodes, even if the missing nodes have served again by then. "
        );
        if (latest.Groups.Any(group => group.Leader == 0 && group.Members.Voters.Any(voter => !latest.Nodes.ContainsKey(voter))))
        {
            text.Append("If one of the unresponsive nodes can be started, start it instead: then no data is lost.");
        }

        return string.Join('\n', DescribeLostGroups(latest).Prepend(text.ToString().TrimEnd()));
    }

    private static IEnumerable<string> DescribeLostGroups(ClusterSnapshot latest) =>
        from lost in latest.Groups
        where lost.IsPlaced && lost.Replicas.Values.All(replica => replica.LastIndex == 0)
        select $"No responding node has group {lost.Group}, so no election brings its records back. It is on node "
            + $"{string.Join(", ", lost.Placement.Order())}. Start one of them, or restore one with 'lattice restore N', "
            + "and then force the election.";

    private static string DescribeLog(ClusterSnapshot latest, GroupObservation group, int member) =>
        group.Replicas.TryGetValue(member, out GroupMembership? replica)
            ? string.Create(CultureInfo.InvariantCulture, $"up to entry {replica.LastIndex} of term {replica.LastTerm}")
        : latest.Nodes.ContainsKey(member) ? "runs, but its data is missing or has diverged"
        : "does not respond";

    private async Task ElectAsync(StepProgress progress, CancellationToken cancellation)
    {
        IReadOnlyList<uint> leaderless = await observer.ChangeGroupsAsync(
            static group => group.Leader == 0,
            async (group, _) =>
            {
                await (request.IsConfirmed ? force(group) : Task.CompletedTask);
                return true;
            },
            (RetryInterval, request.IsConfirmed ? ForcedTimeout : ElectionTimeout),
            progress,
            cancellation
        );
        if (leaderless.Count > 0 && DescribeLostGroups(await observer.GetSnapshotAsync()).ToArray() is [_, ..] lost)
        {
            throw new OperationFailedException(string.Join(' ', lost));
        }

        if (leaderless.Count > 0)
        {
            throw new OperationFailedException(
                request.IsConfirmed
                    ? $"No leader was elected in group {string.Join(", ", leaderless)} within {ForcedTimeout.TotalSeconds:0} s: "
                        + "a node rejected the election, or the nodes cannot reach each other. "
                        + "See their logs; repeat the command when 'lattice status --verbose' shows working links."
                    : $"The leader of group {string.Join(", ", leaderless)} was lost during the operation. "
                        + "No leadership was transferred. Repeat the command."
            );
        }
    }

    private async Task MoveAsync(StepProgress progress, CancellationToken cancellation)
    {
        IReadOnlyList<uint> left = await moves.MoveAsync(
            g => g.IsOn(request.Node) ? request.Node : 0,
            progress,
            MovesTimeout,
            cancellation
        );
        if (left.Count > 0)
        {
            throw new OperationFailedException(
                $"Another node still leads group {string.Join(", ", left)}: node {request.Node} has not caught up, "
                    + $"has too little free space or is unreachable. Node {request.Node} remains the preferred leader, "
                    + "and the leadership moves when it is ready; 'lattice admin balance-leaders' cancels that."
            );
        }
    }
}
