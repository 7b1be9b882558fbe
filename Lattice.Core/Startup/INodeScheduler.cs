using Lattice.Core.Replication;

namespace Lattice.Core.Startup;

/// <summary>Gives the replicas of a node their turns: worker threads in production, the event queue in the simulator.</summary>
internal interface INodeScheduler : IReplicaEvents
{
    /// <summary>Has <see cref="Replica.Run"/> called soon, never twice at once for one replica.</summary>
    void Schedule(Replica replica);

    /// <summary>Has <c>StateCheckpoints.FlushMemTables</c> called soon, on a thread that runs no replicas.</summary>
    void StateGathered();

    /// <summary>Schedules calls of <c>NodeCore.UpdateReplicas</c> until one succeeds, on a thread that runs no replicas.</summary>
    void ReplicasOutdated();

    /// <summary>Runs a step of a snapshot stream soon, on a thread that runs no replicas.</summary>
    void RunCopyStep(Action step);

    /// <summary>Runs reads of the <see cref="Prefetcher"/> soon, on a thread that runs no replicas.</summary>
    void RunReads(Action reads);

    /// <summary>Records of the system group changed.</summary>
    void SystemChanged() { }

    /// <summary>A move of slots failed unexpectedly. It begins again.</summary>
    void MoveFailed(Exception reason);

    /// <summary>The cleanup of transactions or leases failed unexpectedly, and is repeated.</summary>
    void CleanupFailed(Exception reason);
}
