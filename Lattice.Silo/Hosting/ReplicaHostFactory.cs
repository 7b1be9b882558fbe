using Lattice.Core.Commands;
using Lattice.Core.Disk;
using Lattice.Core.Hosting;
using Lattice.Core.Log;
using Lattice.Core.Replication;
using Lattice.Core.Startup;
using Lattice.Core.Storage;
using Lattice.Core.Telemetry;
using Lattice.Core.Tracing;
using Lattice.Silo.Configuration;
using Lattice.Silo.Connections;
using Lattice.Silo.Divergences;
using Lattice.Silo.Membership;
using Microsoft.Extensions.Logging;

namespace Lattice.Silo.Hosting;

/// <summary>Opens the storage and the replicas of a node from its settings.</summary>
internal static class ReplicaHostFactory
{
    private const int SmallestMaxEntryBytes = 4 << 20;

    private static readonly TimeSpan LimitedBootCheck = TimeSpan.FromSeconds(2);

    /// <summary>Opens the node's data directory.</summary>
    /// <param name="settings">Settings of the node.</param>
    /// <param name="clusterId">Orleans' id of the cluster.</param>
    /// <param name="transport">Connections to the other nodes.</param>
    /// <param name="lamport">Clock of the causal trace.</param>
    /// <param name="meter">Metrics.</param>
    /// <param name="loggers">Creates the logger of the replicas.</param>
    /// <param name="progress">Follows the long steps of the start.</param>
    public static NodeStorage Open(
        NodeSettings settings,
        string clusterId,
        IReplicaTransport transport,
        LamportClock lamport,
        LatticeMeter meter,
        ILoggerFactory loggers,
        StartProgress progress
    )
    {
        string data = settings.Storage.DataDirectory;
        var memory = MemoryBudget.Of(settings);
        ReplicaHostOptions options = Options(settings, memory);
        var disk = new PhysicalDisk();
        disk.CreateDirectory(data);
        DivergenceStartGuard.ThrowIfUncleared(settings);
        DataDirectoryLock held = DataDirectoryLock.Acquire(data);
        DivergenceStartGuard.Archive(settings, TimeProvider.System.GetUtcNow());
        RocksDbEngine OpenEngine() => RocksDbEngine.Open(options.Node.StateDirectory, memory.State(OpenFileLimit.Value));
        var engine = new Lazy<IStateEngine>(OpenEngine);
        try
        {
            var devices = new ReplicaHostDevices(
                disk,
                engine,
                TimeProvider.System,
                Random.Shared,
                transport,
                loggers.CreateLogger("Lattice.Replicas"),
                lamport,
                meter
            )
            {
                Progress = progress,
            };
            ReplicaHost host = ReplicaHost.Open(options, devices);
            return new NodeStorage(
                held,
                (RocksDbEngine)engine.Value,
                OpenEngine,
                host,
                SiloGeneration.Next(disk, data, SiloAddress.AllocateNewGeneration(), () =>
                    MembershipDatabase.LatestGeneration(settings, clusterId)
                )
            );
        }
        catch
        {
            if (engine.IsValueCreated)
            {
                engine.Value.Dispose();
            }

            held.Dispose();
            throw;
        }
    }

    private static ReplicaHostOptions Options(NodeSettings settings, MemoryBudget memory) =>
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
                    MaxEntryBytes = Math.Max(SmallestMaxEntryBytes, 2 * settings.Limits.MaxValueBytes),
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
