namespace Lattice.Node.Operations;

/// <summary>How long an operation waits for the records of groups to be copied, while the nodes are up.</summary>
internal static class CopyTime
{
    // Far below any working cluster, so that only a copy that is stuck exceeds the limit.
    private const long SlowestBytesPerSecond = 256 << 10;

    // The limit for a cluster without data.
    private static readonly TimeSpan Shortest = TimeSpan.FromMinutes(30);

    /// <summary>Fails an operation that has waited for longer than the size of the cluster's data explains.</summary>
    /// <param name="waited">The time since the copy began.</param>
    /// <param name="groups">All groups of the cluster, since their copies may wait for each other.</param>
    /// <param name="what">The subject of the message.</param>
    public static void ThrowIfOverdue(TimeSpan waited, IReadOnlyList<GroupObservation> groups, string what)
    {
        // A group that no node reports on may have any size.
        bool isSizeKnown = groups.Count > 0 && groups.All(group => group.Replicas.Count > 0);
        long bytes = groups.Sum(group => group.Bytes);
        if (isSizeKnown && waited > Shortest + TimeSpan.FromSeconds(bytes / SlowestBytesPerSecond))
        {
            throw new OperationFailedException(
                $"{what} is not complete after {waited.TotalMinutes:0} minutes, which the size of the data does not explain. The cluster "
                    + "keeps trying. Look for the cause in 'lattice status --verbose' and in the log of the leader."
            );
        }
    }
}
