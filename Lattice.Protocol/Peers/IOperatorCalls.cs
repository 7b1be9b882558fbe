using Lattice.Grains;
using Lattice.Grains.Access;

namespace Lattice.Protocol.Peers;

/// <summary>Service through which operations act on a node. All calls are idempotent.</summary>
[Alias("lattice.operator-service")]
internal interface IOperatorCalls
{
    /// <summary>Starts writing a snapshot file, or returns the progress.</summary>
    [Alias("snapshot")]
    [ResponseTimeout("00:00:05")]
    ValueTask<NodeTask> Snapshot(Guid id);

    /// <summary>Starts deleting old log entries, or returns the progress.</summary>
    [Alias("compact-log")]
    [ResponseTimeout("00:00:05")]
    ValueTask<NodeTask> CompactLog(Guid id, long keep);

    /// <summary>Returns the progress of a backup that this node streams to a client.</summary>
    [Alias("backup")]
    [ResponseTimeout("00:00:05")]
    ValueTask<NodeTask> Backup(Guid id);

    /// <summary>
    /// Cancels a snapshot, log compaction or backup if it is still running, and returns its progress; null if the id is unknown.
    /// </summary>
    [Alias("cancel-task")]
    [ResponseTimeout("00:00:05")]
    ValueTask<NodeTask?> CancelTask(Guid id);

    /// <summary>Returns the membership of this node and its replicas.</summary>
    [Alias("membership")]
    [ResponseTimeout("00:00:02")]
    ValueTask<NodeMembership> Membership();

    /// <summary>Sets the preferred leader of all groups; 0 to distribute the leaders. Only on the leader of the system group.</summary>
    /// <returns>Whether the change was committed.</returns>
    [Alias("prefer-leader")]
    [ResponseTimeout("00:00:05")]
    ValueTask<bool> PreferLeader(int node);

    /// <summary>Registers the address of a node; an empty address removes the node. Only on the leader of the system group.</summary>
    /// <returns>Whether the change was committed.</returns>
    [Alias("register")]
    [ResponseTimeout("00:00:05")]
    ValueTask<bool> Register(int node, string address);

    /// <summary>
    /// Raises the cluster's feature level to the highest one that all members support. Only on the leader of the system group.
    /// </summary>
    /// <returns>Whether the change was committed.</returns>
    [Alias("raise-level")]
    [ResponseTimeout("00:00:05")]
    ValueTask<bool> RaiseLevel();

    /// <summary>
    /// Moves the membership table of all nodes to the database in this node's configuration, or from there to the system group.
    /// </summary>
    /// <returns>Reason for a failure; null on success.</returns>
    [Alias("move-membership")]
    [ResponseTimeout("00:00:10")]
    ValueTask<string?> MoveMembership(bool toDatabase);

    /// <summary>Returns the access tokens that this node knows; null if authentication is off.</summary>
    [Alias("tokens")]
    [ResponseTimeout("00:00:02")]
    ValueTask<IReadOnlyList<TokenRecord>?> Tokens();

    /// <summary>Returns the requests that this node has served for each token, and the tokens' records in some of its groups.</summary>
    [Alias("usage")]
    [ResponseTimeout("00:00:02")]
    ValueTask<TokenUsageReport> Usage(uint[] groups);

    /// <summary>Transfers the leadership of a group that this node leads.</summary>
    [Alias("transfer-leadership")]
    [ResponseTimeout("00:00:02")]
    ValueTask TransferLeadership(uint group, int to);

    /// <summary>Proposes a membership change of a group. Only on its leader.</summary>
    /// <param name="group">Group id.</param>
    /// <param name="change">The change.</param>
    /// <param name="node">Id of the node to change.</param>
    /// <param name="incarnation">Incarnation of the node, for a learner.</param>
    [Alias("change-members")]
    [ResponseTimeout("00:00:02")]
    ValueTask ChangeMembers(uint group, MembershipStep change, int node, ulong incarnation);

    /// <summary>Shuts this node down after its removal from the cluster.</summary>
    [Alias("leave")]
    [ResponseTimeout("00:00:02")]
    ValueTask Leave(string who);
}

/// <summary>Membership change of a node in a group.</summary>
internal enum MembershipStep
{
    /// <summary>Adds the node as a learner.</summary>
    Learn = 1,

    /// <summary>Removes the node and records it as removed.</summary>
    Remove = 2,

    /// <summary>Clears the record of the removal so that the node can join again.</summary>
    Readmit = 3,
}
