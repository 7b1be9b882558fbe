using System.Globalization;

namespace Lattice.Node.Operations;

/// <summary>Moves the membership table from a database to the system group or back, while all nodes run.</summary>
internal sealed class MoveMembershipOperation(bool toDatabase, ClusterObserver observer) : IOperation
{
    // Tolerates a recent restart of a node or bootstrap of the cluster.
    private static readonly TimeSpan NodesTimeout = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly string _place = toDatabase ? "the database" : "the cluster itself";

    /// <inheritdoc/>
    public IReadOnlyList<string> LockedResources => [OperationCatalog.Cluster];

    /// <inheritdoc/>
    public IReadOnlyList<OperationStep> Steps =>
        [new("move the membership table", MoveAsync), new("wait until all nodes use it there", FollowAsync)];

    /// <inheritdoc/>
    public async Task<OperationPlan> PlanAsync(bool isCorrection, CancellationToken cancellation)
    {
        ClusterSnapshot latest = await observer.WaitUntilAsync(
            static s => s is { System.Leader: not 0, SilentMembers: [] },
            NodesTimeout,
            cancellation
        );
        if (latest.System.Leader == 0)
        {
            return Refused(
                "The system group has no leader, so no change can be committed: 'lattice status' shows which nodes are missing. "
                    + "Start them first."
            );
        }

        if (latest.SilentMembers is { Count: > 0 } silent)
        {
            return Refused(
                $"Node {List(silent)} does not respond, and all nodes have to follow the move. "
                    + "Start it, or remove it with 'lattice admin remove-node', and repeat the command."
            );
        }

        if (latest.Nodes.Values.All(n => n.UsesDatabase == toDatabase))
        {
            return Refused($"There is nothing to move: the membership table is already in {_place}.");
        }

        return latest.Nodes.Values.Where(n => !n.HasDatabase).Select(n => n.Node).ToList() is { Count: > 0 } without
            ? Refused(
                $"The configuration file of node {List(without)} names no database. "
                    + "Set provider and connection under [membership] as on the other nodes, restart it, and repeat the command."
            )
            : OperationPlan.Go;
    }

    /// <inheritdoc/>
    public async Task<string> RollBackAsync(StepProgress progress, CancellationToken cancellation)
    {
        bool isInDatabase = (await observer.GetSnapshotAsync()).Nodes.Values.Any(n => n.UsesDatabase);
        return $"The membership table is in {(isInDatabase ? "the database" : "the cluster itself")}. "
            + $"'lattice admin move-membership{(isInDatabase ? "" : " --back")}' moves it.";
    }

    private static OperationPlan Refused(string why) => new() { Refusal = $"{why} Nothing was done." };

    private static string List(IEnumerable<int> nodes) => string.Join(", ", nodes.Select(n => n.ToString(CultureInfo.InvariantCulture)));

    private async Task MoveAsync(StepProgress progress, CancellationToken cancellation)
    {
        string? problem = "no node responded.";
        bool isMoved = await observer.WaitForAsync(
            async snapshot =>
            {
                if (
                    snapshot.Nodes.Values.FirstOrDefault(n => n.HasDatabase) is { } node
                    && await observer.CallAsync(node.Node, async service => problem = await service.MoveMembership(toDatabase))
                    && problem is not null
                )
                {
                    progress.Report($"node {node.Node}: {problem}");
                }

                return problem is null;
            },
            Timeout,
            cancellation
        );
        if (!isMoved)
        {
            throw new OperationFailedException(
                $"The membership table could not be moved to {_place}: {problem} "
                    + "Running nodes are not affected. Correct the problem, then repeat the command."
            );
        }
    }

    private async Task FollowAsync(StepProgress progress, CancellationToken cancellation)
    {
        if (!await observer.WaitForNodesAsync((_, node) => node.UsesDatabase != toDatabase, progress, Timeout, cancellation))
        {
            throw new OperationFailedException(
                "The membership table was moved, but some nodes have not switched yet. They switch as soon as they can reach it; "
                    + "'lattice status' shows the problem."
            );
        }
    }
}
