using System.Collections.Immutable;
using Lattice.Core.Catalog;
using Lattice.Core.State;

namespace Lattice.Core.Replication;

/// <summary>The node, as its replicas see it. Called from the loops of all groups.</summary>
internal interface IReplicaContext
{
    /// <summary>Receives what happens in the replicas.</summary>
    IReplicaEvents Events { get; }

    /// <summary>Whether the node's volume has too little free space for more writes.</summary>
    bool DiskFull { get; }

    /// <summary>Whether the log and the state have had space for their last writes, if only that of the reserve.</summary>
    bool CanWrite { get; }

    /// <summary>Whether deletions are accepted although <see cref="DiskFull"/>. They may use half of the reserve.</summary>
    bool HasSpaceForDeletions { get; }

    /// <summary>Whether the log has not been flushed for several election timeouts, although records wait for it.</summary>
    bool IsLogStalled { get; }

    /// <summary>Whether the node has met a later history of its cluster, so that its replicas have to end.</summary>
    bool HasHistoryEnded { get; }

    /// <summary>Whether the node has just started or was frozen, and does not know yet whether a standby has taken over.</summary>
    bool AwaitsArchive { get; }

    /// <summary>Whether this node would be a bad leader at present. It still leads if it wins an election.</summary>
    bool DeclinesLeadership { get; }

    /// <summary>Whether the state's volume was full when it was last written.</summary>
    bool StateDiskFull { set; }

    /// <summary>Groups and their placement, as applied here.</summary>
    SystemCatalog Catalog { get; }

    /// <summary>The node that an operator chose to lead all groups; 0: none.</summary>
    int PreferredLeader { get; }

    /// <summary>The cluster's feature level as applied here. Entries are written at this level.</summary>
    int Level { get; }

    /// <summary>Ticks by which data groups extend their election timeouts, because many groups have no leader.</summary>
    int ElectionBackoffTicks { get; }

    CopyLimit Copies { get; }

    Prefetcher Prefetcher { get; }

    bool HasHistory(ulong id);

    /// <summary>Milliseconds since 1970 by the clocks of most of these nodes.</summary>
    ulong CalendarMs(ImmutableSortedSet<int> voters);

    /// <summary>Whether a node that is not a member may join: this node's configuration file names it, or an operator added it.</summary>
    bool MayJoin(int node);

    /// <summary>Sends a write batch of this node to the leader of a group. Any thread may call <paramref name="completed"/>.</summary>
    void WriteToLeader(uint group, ReadOnlyMemory<byte> batch, Action<Outcome> completed);

    /// <summary>Has <see cref="Replica.Run"/> called soon.</summary>
    void Schedule(Replica replica);

    /// <summary>Runs a step of a snapshot stream soon, on a thread that runs no replicas.</summary>
    void RunCopyStep(Action step);

    /// <summary>Has the memtables flushed to the engine soon, and then calls the action on the thread that did it.</summary>
    void AfterStateFlush(Action flushed);

    /// <summary>Schedules the replica once the log is durable up to a sequence number.</summary>
    void ScheduleWhenDurable(Replica replica, long sequence);

    /// <summary>
    /// The replica is about to apply the configuration of an existing cluster. On return the node's identity says so durably: the
    /// node never
    /// again takes part in bootstrapping another cluster.
    /// </summary>
    void JoinedCluster(ulong clusterId);

    /// <summary>The group has moved to other nodes, and this node's replica has ended. Its data can be deleted.</summary>
    void ReplicaRetired(uint group);

    /// <summary>The group was recovered, from a backup or by a forced election.</summary>
    void Recovered(uint group);

    /// <summary>Commands or a configuration were applied.</summary>
    void StateChanged(uint group, StateMachine state);
}
