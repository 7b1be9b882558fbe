namespace Lattice.Core.Consensus;

/// <summary>Replication mode of a member.</summary>
internal enum ProgressState : byte
{
    /// <summary>It is unknown where the logs agree: one append at a time.</summary>
    Probe = 0,

    /// <summary>The logs agree: appends are pipelined.</summary>
    Replicate = 1,

    /// <summary>The member needs compacted entries: no appends until a snapshot is installed.</summary>
    Snapshot = 2,
}

/// <summary>Replication progress of a member, as known to the leader.</summary>
/// <param name="Node">Node id.</param>
/// <param name="Incarnation">Configured incarnation; 0: none accepted yet.</param>
/// <param name="IsVoter">Whether the member votes.</param>
/// <param name="State">Replication mode.</param>
/// <param name="Match">Last index acknowledged as durable.</param>
/// <param name="Next">Next index to send.</param>
/// <param name="RecentActive">
/// Whether the member was heard within an election timeout (longer in a quiescent group) and is not reported as down.
/// </param>
/// <param name="Inflight">Number of in-flight appends.</param>
/// <param name="HasOtherHistory">Whether the member has acknowledged an entry that the leader's log does not have.</param>
internal readonly record struct PeerProgress(
    int Node,
    ulong Incarnation,
    bool IsVoter,
    ProgressState State,
    ulong Match,
    ulong Next,
    bool RecentActive,
    int Inflight,
    bool HasOtherHistory
);
