using System.Security.Cryptography;
using Lattice.Core.Commands;
using Lattice.Core.Log;
using Lattice.Core.Replication;
using Lattice.Core.Startup;
using Lattice.Node.Settings;

namespace Lattice.Node.LifeCycle;

/// <summary>Derives the options of a node's replicas from its settings.</summary>
public static class ReplicaOptions
{
    private const int SmallestMaxEntryBytes = 4 << 20;

    private static readonly TimeSpan LimitedBootCheck = TimeSpan.FromSeconds(2);

    /// <summary>Returns the size of the largest command that a group accepts.</summary>
    public static int MaxEntryBytes(int maxValueBytes) => Math.Max(SmallestMaxEntryBytes, 2 * maxValueBytes);

    public static ReplicaHostOptions Of(NodeSettings settings, MemoryBudget memory) =>
        new()
        {
            WorkerThreads = settings.Performance.WorkerThreads,
            ScrubBytesPerSecond = settings.Verification.Enabled ? settings.Verification.ScrubBytesPerSecond : 0,
            Node = new NodeCoreOptions
            {
                DataDirectory = settings.Storage.DataDirectory,
                Node = settings.Node,
                Peers = [.. settings.Cluster.Peers.Select(p => p.Id)],
                ClusterName = settings.Cluster.Name,
                Shards = settings.Cluster.Shards,
                Replicas = settings.Cluster.Replicas,
                FinalizeAfter = settings.Cluster.FinalizeUpgradeAfter,
                CacheSize = settings.Performance.CacheSize,
                CacheBytes = memory.RecordCacheBytes,
                HeadTableBytes = memory.HeadTableBytes,
                HeadSeed = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))),
                WaitingWriteBytes = memory.WaitingWriteBytes,
                MemTableBytes = memory.MemTableBytes,
                MaxHeldEntries = memory.MaxHeldEntries,
                SnapshotInterval = settings.Storage.SnapshotInterval,
                KeepSnapshots = settings.Storage.KeepSnapshots,
                ReserveBytes = settings.Storage.ReserveBytes,
                MaxHeldLogBytes = settings.Archive.IsOn ? settings.Archive.MaxLogBytes : 0,
                CheckStateAtBoot = settings.Verification.CheckStateAtBoot,

                // Without the scrub, nothing would finish the check.
                BootCheckTime = settings.Verification is { LimitsBootCheck: true, ScrubBytesPerSecond: > 0 }
                    ? LimitedBootCheck
                    : TimeSpan.MaxValue,
                Log = new LogOptions
                {
                    SegmentBytes = settings.Storage.MaxSegmentBytes,
                    SyncOnWrite = settings.Storage.SyncOnWrite,
                    EntryCacheBytes = memory.EntryCacheBytes,
                },
                Limits = new StateLimits
                {
                    MaxKeyBytes = settings.Limits.MaxKeyBytes,
                    MaxValueBytes = settings.Limits.MaxValueBytes,
                    MaxTransactionOperations = settings.Limits.MaxTransactionOperations,
                    MaxScanRecords = settings.Limits.MaxScanRecords,
                    MaxScanBytes = settings.Limits.MaxScanBytes,
                },
                Replica = new ReplicaSettings
                {
                    BatchSize = settings.Performance.BatchSize,
                    BatchTimeout = settings.Performance.BatchTimeout,
                    MaxEntryBytes = MaxEntryBytes(settings.Limits.MaxValueBytes),
                    MaxEntriesPerAppend = settings.Consensus.MaxEntriesPerAppend,
                    TickInterval = settings.Consensus.Heartbeat,
                    ElectionTicks = (int)Math.Ceiling(settings.Consensus.ElectionTimeout / settings.Consensus.Heartbeat),
                    MoveBytesPerSecond = settings.Cluster.MoveBytesPerSecond,
                    KeepChanges = settings.Storage.KeepChanges,
                    KeepChangesBytes = settings.Storage.KeepChangesBytes,
                    LeaseReads = settings.Consensus.LeaseReads,
                    Verify = settings.Verification.Enabled,
                },
            },
        };
}
