using System.Globalization;

namespace Lattice.Node.Operations;

/// <summary>Transfers leaderships and waits for completion.</summary>
internal sealed class LeadershipMoves(ClusterObserver observer)
{
    // Name of the fact that stores the previous preferred leader; 0 if none.
    private const string Before = "leaderBefore";

    // A leader aborts a transfer that is not complete within an election timeout. The transfer is then requested again.
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(600);

    /// <summary>Transfers the leadership of each group to the preferred node.</summary>
    /// <param name="wanted">Returns the preferred leader of a group; 0 for any.</param>
    /// <param name="progress">Receives the progress.</param>
    /// <param name="within">Timeout.</param>
    /// <param name="cancellation">Cancels the transfers.</param>
    /// <returns>Groups that another node still leads.</returns>
    public Task<IReadOnlyList<uint>> MoveAsync(
        Func<GroupObservation, int> wanted,
        StepProgress progress,
        TimeSpan within,
        CancellationToken cancellation
    ) =>
        observer.ChangeGroupsAsync(
            group => wanted(group) is not 0 and var node && group.Leader != node,
            async (group, _) =>
                group.Leader != 0
                && await observer.CallShardAsync(group.Group, shard => shard.TransferLeadership(group.Leader, wanted(group))),
            (RetryInterval, within),
            progress,
            cancellation
        );

    /// <summary>Sets the preferred leader and stores the previous one for a rollback.</summary>
    public async Task PreferAsync(int node, StepProgress progress, TimeSpan within, CancellationToken cancellation)
    {
        if (progress.Fact(Before).Length == 0 && (await observer.GetSnapshotAsync()).MostUpToDateNode is { } informed)
        {
            progress.SetFact(Before, informed.PreferredLeader.ToString(CultureInfo.InvariantCulture));
        }

        await PreferAsync(node, within, cancellation);
    }

    /// <summary>Restores the previous preferred leader. The leaders then move automatically.</summary>
    /// <returns>Result for the operator.</returns>
    public async Task<string> RollBackAsync(StepProgress progress, TimeSpan within, CancellationToken cancellation)
    {
        if (!int.TryParse(progress.Fact(Before), NumberStyles.None, CultureInfo.InvariantCulture, out int before))
        {
            return "No leadership was transferred.";
        }

        await PreferAsync(before, within, cancellation);
        return before == 0
            ? "The leaders are distributed over the nodes again automatically."
            : $"The leaderships return to node {before}, the previous preferred leader.";
    }

    /// <summary>Sets the preferred leader of all groups; 0 to distribute the leaders.</summary>
    /// <exception cref="OperationFailedException">The change was not committed.</exception>
    public async Task PreferAsync(int node, TimeSpan within, CancellationToken cancellation)
    {
        if (!await observer.CommitAsync(leader => leader.PreferLeader(node), within, cancellation))
        {
            throw new OperationFailedException(
                "The preferred leader could not be set: the system group has no majority. 'lattice status' shows which nodes are missing. "
                    + "No leadership was transferred; repeat the command when they are back."
            );
        }
    }
}
