using Lattice.Protocol.Peers;

namespace Lattice.Node.Operations;

/// <summary>Changes the membership of groups and waits for completion.</summary>
internal sealed class MembershipChanges(ClusterObserver observer)
{
    // A group commits one membership change at a time. Rejected and lost proposals are repeated at this interval.
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Time limit for changing all groups.</summary>
    public static TimeSpan Timeout { get; } = TimeSpan.FromSeconds(60);

    /// <summary>Proposes a change to the leader of each group until all groups have the wanted membership.</summary>
    /// <param name="isWanted">Returns whether a group has the wanted membership.</param>
    /// <param name="ask">Proposes the change, given the group's grain and its leader.</param>
    /// <param name="progress">Receives the progress.</param>
    /// <param name="cancellation">Cancels the changes.</param>
    /// <returns>Groups without the wanted membership.</returns>
    /// <exception cref="OperationFailedException">The disks are too full for a change.</exception>
    public async Task<IReadOnlyList<uint>> ChangeAsync(
        Func<GroupObservation, bool> isWanted,
        Func<IGroupCalls, int, ValueTask<bool>> ask,
        StepProgress progress,
        CancellationToken cancellation
    )
    {
        ClusterSnapshot snapshot = await observer.GetSnapshotAsync();
        if (!snapshot.Groups.All(isWanted))
        {
            FullDisks.RequireSpaceForChange(snapshot);
        }

        return await observer.ChangeGroupsAsync(
            group => group.Leader == 0 || group.Members.IsJoint || !isWanted(group),
            // The system group is changed last because it defines the membership of the cluster, so it shows an incomplete change.
            async (group, open) =>
                group.Leader != 0
                && !group.Members.IsJoint
                && (group.Group != 0 || open.Count == 1)
                && await observer.CallShardAsync(group.Group, shard => ask(shard, group.Leader)),
            (RetryInterval, Timeout),
            progress,
            cancellation
        );
    }

    /// <summary>Clears the record of a node's removal in all groups.</summary>
    /// <returns>Groups that did not commit the change.</returns>
    public Task<IReadOnlyList<uint>> ReadmitAsync(int node, StepProgress progress, CancellationToken cancellation) =>
        ChangeAsync(
            group => group.IsPlaced || !group.Members.Removed.Contains(node),
            (shard, leader) => shard.ChangeMembers(leader, MembershipStep.Readmit, node, 0),
            progress,
            cancellation
        );

    /// <summary>Adds a running node to all groups as a learner. Leaders promote it to a voter after it has caught up.</summary>
    /// <returns>Groups that did not add it.</returns>
    public Task<IReadOnlyList<uint>> TakeInAsync(int node, ulong incarnation, StepProgress progress, CancellationToken cancellation) =>
        ChangeAsync(
            group => group.IsPlaced || group.Has(node),
            (shard, leader) => shard.ChangeMembers(leader, MembershipStep.Learn, node, incarnation),
            progress,
            cancellation
        );

    /// <summary>Registers the address of a node; an empty address removes the node.</summary>
    /// <exception cref="OperationFailedException">The change was not committed.</exception>
    public async Task RegisterAsync(int node, string address, TimeSpan within, CancellationToken cancellation)
    {
        bool isAgreed = await observer.WaitForAsync(
            async snapshot =>
            {
                if (snapshot.System.Leader == 0)
                {
                    return false;
                }

                string known = snapshot.Nodes[snapshot.System.Leader].Registered.TryGetValue(node, out string? registered)
                    ? registered
                    : "";
                if (known != address)
                {
                    FullDisks.RequireSpaceForChange(snapshot);
                    await observer.CallAsync(snapshot.System.Leader, async service => await service.Register(node, address));
                }

                return known == address;
            },
            within,
            cancellation
        );
        if (!isAgreed)
        {
            throw new OperationFailedException(
                "The change could not be committed: the system group has no majority. 'lattice status' shows which nodes are missing. "
                    + "Repeat the command when they are back."
            );
        }
    }
}
