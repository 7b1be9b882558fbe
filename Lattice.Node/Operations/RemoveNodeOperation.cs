using System.Globalization;
using Lattice.Node.Balancing;
using Lattice.Protocol.Peers;

namespace Lattice.Node.Operations;

/// <summary>
/// Removes a node from all groups: transfers its leaderships, removes it from the membership of each group, and shuts it down.
/// Groups that are on some nodes only get a replica on another node first.
/// </summary>
internal sealed class RemoveNodeOperation(
    OperationRequest request,
    ClusterObserver observer,
    LeadershipMoves moves,
    MembershipChanges changes,
    PlacementChanges placement
) : IOperation
{
    private static readonly TimeSpan ElectionTimeout = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan MovesTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(15);

    // A busy node may not respond at once.
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(5);

    /// <inheritdoc/>
    public IReadOnlyList<string> LockedResources => [OperationCatalog.Cluster];

    /// <inheritdoc/>
    public IReadOnlyList<OperationStep> Steps =>
        [
            new("transfer its leaderships", MoveAsync),
            new("remove it from all groups", RemoveAsync),
            new("unregister its address", (_, cancellation) => changes.RegisterAsync(request.Node, "", MovesTimeout, cancellation)),
            new("stop it", StopAsync),
        ];

    /// <inheritdoc/>
    public async Task<OperationPlan> PlanAsync(bool isCorrection, CancellationToken cancellation)
    {
        ClusterSnapshot latest = await observer.WaitForLeadersAsync(ElectionTimeout, cancellation);
        if (latest.Leaderless.Count > 0)
        {
            return Refused(
                $"There is no leader in group {string.Join(", ", latest.Leaderless)}, and no node can be removed without a majority. "
                    + "Start the nodes that 'lattice status' shows as unreachable. If they are lost permanently, "
                    + "run 'lattice admin transfer-leadership' to a remaining node first. Nothing was done."
            );
        }

        // A node that is being added is registered before it is a member.
        if (!isCorrection && latest.Groups.All(g => !g.Has(request.Node)) && !latest.MostUpToDateNode!.Registered.ContainsKey(request.Node))
        {
            return Refused(
                latest.System.Members.Removed.Contains(request.Node)
                    ? $"Node {request.Node} was already removed. Delete it from the configuration files; "
                        + $"'lattice admin add-node {request.Node} ADDRESS' adds it again."
                    : $"Node {request.Node} is not a member of the cluster: 'lattice status' shows the members. Nothing was done."
            );
        }

        if ((DescribeQuorumLoss(latest) ?? DescribeReplicaLoss(latest)) is not { } objection)
        {
            return OperationPlan.Go;
        }

        return request.IsForced
            ? new OperationPlan
            {
                Warning = $"{objection} You are about to remove node {request.Node} anyway.",
                Confirmation = string.Create(CultureInfo.InvariantCulture, $"node-{request.Node}"),
            }
            : Refused($"{objection} Start the others first, or repeat the command with --force. Nothing was done.");
    }

    /// <summary>Replaces an operation that is adding the node.</summary>
    /// <inheritdoc/>
    public bool Replaces(OperationRequest running) => running.Kind == OperationKind.AddNode && running.Node == request.Node;

    /// <inheritdoc/>
    public async Task<string> RollBackAsync(StepProgress progress, CancellationToken cancellation)
    {
        ClusterSnapshot latest = await observer.WaitUntilAsync(Responds, ResponseTimeout, cancellation);
        string repeat =
            $"'lattice admin add-node {request.Node} ADDRESS' adds it again, 'lattice admin remove-node {request.Node}' removes it.";
        if (!latest.Groups.Any(g => g.Has(request.Node)))
        {
            return $"Node {request.Node} had already left all groups and stays removed. "
                + $"'lattice admin add-node {request.Node} ADDRESS' adds it again.";
        }

        IReadOnlyList<uint> left = await changes.ReadmitAsync(request.Node, progress, cancellation);
        if (left.Count == 0 && latest.Nodes.GetValueOrDefault(request.Node) is { } node)
        {
            left = await changes.TakeInAsync(request.Node, node.Incarnation, progress, cancellation);
        }

        return left.Count > 0
                ? throw new OperationFailedException(
                    $"Node {request.Node} could not be added to group {string.Join(", ", left.Order())} again: "
                        + $"no majority responded in time. When 'lattice status' shows one, {repeat}"
                )
            : latest.Nodes.ContainsKey(request.Node) ? DescribeMembership(latest)
            : $"Node {request.Node} does not respond. It rejoins the groups that it has left when it starts; {repeat}";
    }

    private static OperationPlan Refused(string why) => new() { Refusal = why };

    private string DescribeMembership(ClusterSnapshot latest) =>
        latest.Groups.Any(group => group.IsPlaced)
            ? $"Node {request.Node} is still a member. Groups that have begun to move to other nodes stay there, until the balancer "
                + "evens the nodes out again."
            : $"Node {request.Node} is a member of all groups.";

    private bool Responds(ClusterSnapshot snapshot) => snapshot.Nodes.ContainsKey(request.Node);

    /// <summary>Returns why the remaining nodes could not continue; null if they can.</summary>
    private string? DescribeQuorumLoss(ClusterSnapshot latest)
    {
        foreach (GroupObservation group in latest.Groups)
        {
            int[] rest = [.. group.Members.Voters.Where(v => v != request.Node)];
            int[] able = [.. group.AvailableVoters.Where(v => v != request.Node)];
            if (able.Length <= rest.Length / 2)
            {
                return rest.Length == 0
                    ? $"Node {request.Node} is the only voter of group {group.Group}: without it, all data of the cluster would be lost."
                    : string.Create(
                        CultureInfo.InvariantCulture,
                        $"Without node {request.Node}, {rest.Length} of the voters of group {group.Group} remain "
                            + $"({string.Join(", ", rest.Select(n => $"node {n}"))}), of which "
                            + $"{(able.Length == 0 ? "none" : able.Length == 1 ? $"node {able[0]}" : $"nodes {string.Join(", ", able)}")} "
                            + $"can vote: that is no majority, and writes would stop."
                    );
            }
        }

        return null;
    }

    /// <summary>Returns why groups would have fewer replicas than the remaining nodes allow; null if they would not.</summary>
    private string? DescribeReplicaLoss(ClusterSnapshot latest)
    {
        ClusterUsage usage = latest.Usage(leaving: request.Node);
        int possible = Math.Min(usage.Catalog.Replicas, usage.Nodes.Count);
        return
            PlacementPlanner.Repair(usage).FirstOrDefault(change => change.To.Length < Math.Min(possible, change.From.Length))
                is { } lacking
            ? $"No node can take group {lacking.Group} over: those without it are down, or short of free space."
            : null;
    }

    private IReadOnlyList<PlacementChange> Drain(ClusterSnapshot snapshot) =>
        !request.IsConfirmed && DescribeReplicaLoss(snapshot) is { } objection
            ? throw new OperationFailedException(
                $"{objection} Node {request.Node} is still a member. Repeat the command when they are back."
            )
            : PlacementPlanner.Repair(snapshot.Usage(leaving: request.Node));

    private async Task MoveAsync(StepProgress progress, CancellationToken cancellation)
    {
        ClusterSnapshot latest = await observer.GetSnapshotAsync();
        if (latest.MostUpToDateNode?.PreferredLeader == request.Node)
        {
            await moves.PreferAsync(0, ElectionTimeout, cancellation);
        }

        // A leadership that is not transferred in time does not prevent the removal: the leader hands over when it leaves its own
        // group.
        if (await moves.MoveAsync(SuccessorOf, progress, MovesTimeout, cancellation) is [_, ..] kept)
        {
            progress.Report($"(it still leads group {string.Join(", ", kept)}, and hands each over when it leaves it)");
        }
    }

    /// <summary>Returns the new leader of a group: the voter with the most up-to-date log; 0 if another node leads already.</summary>
    private int SuccessorOf(GroupObservation group) =>
        group.Leader == request.Node ? group.MostUpToDate(group.AvailableVoters.Where(v => v != request.Node)) : 0;

    private async Task RemoveAsync(StepProgress progress, CancellationToken cancellation)
    {
        await placement.FollowAsync(Drain, progress, cancellation);
        ClusterSnapshot before = await observer.GetSnapshotAsync();
        if (!request.IsConfirmed && DescribeQuorumLoss(before) is { } objection)
        {
            throw new OperationFailedException(
                $"{objection} This changed after the operation had started. "
                    + $"'lattice status --verbose' shows the groups that node {request.Node} still belongs to. "
                    + "Repeat the command when the others are back."
            );
        }

        IReadOnlyList<uint> left = await changes.ChangeAsync(
            group => !group.Has(request.Node) && (group.IsPlaced || group.Members.Removed.Contains(request.Node)),
            (shard, leader) => shard.ChangeMembers(leader, MembershipStep.Remove, request.Node, 0),
            progress,
            cancellation
        );
        if (left.Count > 0)
        {
            throw new OperationFailedException(
                $"Node {request.Node} could not be removed from group {string.Join(", ", left)}: no majority responded in time. "
                    + "It is removed from the others. Repeat the command when 'lattice status' shows a majority, "
                    + "or add the node again with 'lattice admin add-node'."
            );
        }
    }

    private async Task StopAsync(StepProgress progress, CancellationToken cancellation)
    {
        // Sent once, since the node still responds while it shuts down. The response may be lost when its connections close.
        bool wasThere = Responds(await observer.GetSnapshotAsync());
        await observer.CallAsync(request.Node, service => service.Leave(request.Who));
        bool isGone = !Responds(await observer.WaitUntilAsync(snapshot => !Responds(snapshot), StopTimeout, cancellation));
        progress.Report(wasThere && isGone ? "" : $"(it does not {(wasThere ? "stop" : "respond")}; stop its service if it runs)");
    }
}
