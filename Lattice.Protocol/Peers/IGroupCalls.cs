namespace Lattice.Protocol.Peers;

/// <summary>What concerns one group, wherever its replicas are. These are methods of the group's shard grain. All are idempotent.</summary>
[Alias("lattice.group-calls")]
internal interface IGroupCalls
{
    /// <summary>Returns the status of each replica that answers in time.</summary>
    [Alias("status")]
    [ResponseTimeout("00:00:05")]
    ValueTask<IReadOnlyList<ReplicaSample>> GetStatus();

    /// <summary>Like <see cref="GetStatus"/>, with each replica's digest after an entry.</summary>
    [Alias("digests")]
    [ResponseTimeout("00:00:05")]
    ValueTask<IReadOnlyList<ReplicaSample>> GetDigests(ulong index);

    /// <summary>Asks the leader to hand the group to another voter. Returns whether it has answered.</summary>
    [Alias("transfer-leadership")]
    [ResponseTimeout("00:00:05")]
    ValueTask<bool> TransferLeadership(int leader, int to);

    /// <summary>Proposes a change of the members to the leader. Returns whether it has answered.</summary>
    /// <param name="leader">The node that leads the group.</param>
    /// <param name="change">The change.</param>
    /// <param name="node">Id of the node to change.</param>
    /// <param name="incarnation">Incarnation of the node, for a learner.</param>
    [Alias("change-members")]
    [ResponseTimeout("00:00:05")]
    ValueTask<bool> ChangeMembers(int leader, MembershipStep change, int node, ulong incarnation);
}

/// <summary>Reaches the shard grain of each group.</summary>
internal interface IShards
{
    IGroupCalls Of(uint group);
}

/// <summary>Does the work of the shard grains on this node.</summary>
internal interface IGroupHandlers
{
    IGroupCalls Of(uint group);
}
