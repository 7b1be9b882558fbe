using System.Globalization;
using Lattice.Node.Balancing;

namespace Lattice.Node.Operations;

/// <summary>
/// Adds a node to all groups: registers its address, adds it as a learner, replicates all data to it and promotes it to a voter.
/// The members' configuration files need not list the node, but its own configuration has to name the cluster.
/// </summary>
internal sealed class AddNodeOperation(
    OperationRequest request,
    ClusterObserver observer,
    MembershipChanges changes,
    PlacementChanges placement,
    RemoveNodeOperation removal,
    TimeProvider time
) : IOperation
{
    // Name of the fact that the node had been removed from the cluster before.
    private const string WasRemoved = "wasRemoved";

    private static readonly TimeSpan ElectionTimeout = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(10);

    // Maximum time without the node or without a majority, during which the operation blocks others on the cluster.
    private static readonly TimeSpan AbsenceTimeout = TimeSpan.FromMinutes(2);

    /// <inheritdoc/>
    public IReadOnlyList<string> LockedResources => [OperationCatalog.Cluster];

    /// <inheritdoc/>
    public IReadOnlyList<OperationStep> Steps =>
        [
            new("register its address", (_, cancellation) =>
                changes.RegisterAsync(request.Node, request.Address, MembershipChanges.Timeout, cancellation)
            ),
            new("readmit it if it was removed", ReadmitAsync),
            new("wait for it to start", WaitForStartAsync),
            new("add it to all groups", TakeInAsync),
            new("replicate all data to it", CatchUpAsync),
        ];

    /// <inheritdoc/>
    public async Task<OperationPlan> PlanAsync(bool isCorrection, CancellationToken cancellation)
    {
        ClusterSnapshot latest = await observer.WaitForLeadersAsync(ElectionTimeout, cancellation);
        if (latest.Leaderless.Count > 0)
        {
            return new OperationPlan
            {
                Refusal =
                    $"There is no leader in group {string.Join(", ", latest.Leaderless)}, and no node can be added without a majority: "
                    + "'lattice status' shows which nodes are missing. Nothing was done.",
            };
        }

        if (!isCorrection && latest.GroupsOnAllNodes.All(g => g.Members.Voters.Contains(request.Node)))
        {
            return new OperationPlan { Refusal = $"Node {request.Node} is already a member of all groups. Nothing was done." };
        }

        return
            latest.MostUpToDateNode!.Registered.FirstOrDefault(r => r.Value == request.Address && r.Key != request.Node)
                is { Key: not 0 and var other }
            ? new OperationPlan { Refusal = $"The address {request.Address} belongs to node {other}. Nothing was done." }
            : OperationPlan.Go;
    }

    /// <summary>Replaces an operation that adds the node with a wrong address, or one that removes it.</summary>
    /// <inheritdoc/>
    public bool Replaces(OperationRequest running) =>
        running.Node == request.Node
        && (running.Kind == OperationKind.RemoveNode || (running.Kind == OperationKind.AddNode && running.Address != request.Address));

    /// <inheritdoc/>
    public async Task<string> RollBackAsync(StepProgress progress, CancellationToken cancellation)
    {
        try
        {
            // Unregistered first, so that no group adds the node in the meantime.
            await changes.RegisterAsync(request.Node, "", MembershipChanges.Timeout, cancellation);
            ClusterSnapshot latest = await observer.GetSnapshotAsync();
            if (progress.Fact(WasRemoved).Length == 0 && !latest.Groups.Any(g => g.Has(request.Node)))
            {
                return $"Node {request.Node} had not joined; the cluster no longer expects it at {request.Address}.";
            }

            foreach (OperationStep step in removal.Steps)
            {
                await step.RunAsync(progress, cancellation);
            }
        }
        catch (OperationFailedException e)
        {
            throw new OperationFailedException(
                $"The rollback is incomplete: {e.Message} Complete it with 'lattice admin remove-node {request.Node}'."
            );
        }

        return $"Node {request.Node} is removed from all groups; if its service runs, stop it. "
            + $"'lattice admin add-node {request.Node} ADDRESS' adds it again.";
    }

    private async Task ReadmitAsync(StepProgress progress, CancellationToken cancellation)
    {
        if ((await observer.GetSnapshotAsync()).GroupsOnAllNodes.Any(g => g.Members.Removed.Contains(request.Node)))
        {
            progress.SetFact(WasRemoved, "true");
        }

        Require(await changes.ReadmitAsync(request.Node, progress, cancellation), "could not be readmitted to");
    }

    private async Task WaitForStartAsync(StepProgress progress, CancellationToken cancellation)
    {
        progress.Report(
            string.Create(
                CultureInfo.InvariantCulture,
                $"start it now, with a configuration whose peers name node {request.Node} at {request.Address}"
            )
        );
        if (!await observer.WaitForAsync(snapshot => Task.FromResult(snapshot.Nodes.ContainsKey(request.Node)), StartTimeout, cancellation))
        {
            throw new OperationFailedException(
                $"Node {request.Node} did not start within {StartTimeout.TotalMinutes:0} min. It is registered and joins when it starts; "
                    + $"'lattice admin remove-node {request.Node}' cancels that, "
                    + $"and 'lattice admin add-node {request.Node} ADDRESS' corrects the address."
            );
        }

        progress.Report("");
    }

    private async Task TakeInAsync(StepProgress progress, CancellationToken cancellation)
    {
        ulong IncarnationOf(ClusterSnapshot snapshot) => snapshot.Nodes.GetValueOrDefault(request.Node)?.Incarnation ?? 0;
        ulong incarnation = IncarnationOf(
            await observer.WaitUntilAsync(s => IncarnationOf(s) != 0, MembershipChanges.Timeout, cancellation)
        );
        Require(
            incarnation != 0 ? await changes.TakeInAsync(request.Node, incarnation, progress, cancellation) : [0],
            "could not be added to"
        );
    }

    private async Task CatchUpAsync(StepProgress progress, CancellationToken cancellation)
    {
        // Leaders promote learners that have caught up automatically.
        IReadOnlyList<uint> left = [];
        long began = time.GetTimestamp();
        long lastThere = began;
        await observer.WaitForAsync(
            snapshot =>
            {
                FullDisks.RequireSpaceOn(snapshot, request.Node);
                CopyTime.ThrowIfOverdue(time.GetElapsedTime(began), snapshot.Groups, $"The copy to node {request.Node}");
                if (snapshot.Nodes.ContainsKey(request.Node) && snapshot.Leaderless.Count == 0)
                {
                    lastThere = time.GetTimestamp();
                }

                left =
                [
                    .. snapshot
                        .GroupsOnAllNodes.Where(g => !g.AvailableVoters.Contains(request.Node) || g.Members.IsJoint)
                        .Select(g => g.Group),
                ];
                ulong all = snapshot.GroupsOnAllNodes.Aggregate(0UL, (sum, g) => sum + g.Members.Commit);
                ulong there = snapshot.GroupsOnAllNodes.Aggregate(0UL, (sum, g) =>
                    sum + Math.Min(g.Members.Commit, g.Replicas.GetValueOrDefault(request.Node)?.Applied ?? 0)
                );
                progress.Report(
                    left.Count == 0 ? "entries" : $"entries; no vote yet in group {string.Join(", ", left)}",
                    (long)there,
                    (long)all
                );
                return Task.FromResult((left.Count == 0 && snapshot.Groups.Count > 0) || time.GetElapsedTime(lastThere) > AbsenceTimeout);
            },
            Timeout.InfiniteTimeSpan,
            cancellation
        );
        Require(left, "has no vote yet in");

        // Groups that lack a replica get it now. The balancer moves others later.
        await placement.FollowAsync(snapshot => PlacementPlanner.Repair(snapshot.Usage()), progress, cancellation);
    }

    private void Require(IReadOnlyList<uint> left, string what)
    {
        if (left.Count > 0)
        {
            throw new OperationFailedException(
                $"Node {request.Node} {what} group {string.Join(", ", left.Order())}: no majority responded in time, or the node stopped. "
                    + "'lattice status' shows which nodes are missing; repeat the command when they are back."
            );
        }
    }
}
