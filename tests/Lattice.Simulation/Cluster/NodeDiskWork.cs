using Lattice.Core.Disk;
using Lattice.Core.Groups;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Cluster;

/// <summary>The work of a node's disk threads, as events: log, memtables, checkpoints and the creation of replicas.</summary>
internal sealed class NodeDiskWork(SimulatedCluster cluster, NodeProcess process)
{
    private bool _flushing;
    private long _lastSync;

    private NodeCore Core => process.Core;

    public void Start()
    {
        Core.Log.Appended = () => ScheduleWrite(process.Machine.Random.Between(2L, 40L));
        ScheduleCheckpoint();
        ScheduleIdleWork();
    }

    private void ScheduleWrite(long delay)
    {
        if (!_flushing)
        {
            _flushing = true;
            process.AfterForReplicas(delay, Write);
        }
    }

    /// <summary>First half of a flush: writes pending entries, which a crash may lose until they are synced.</summary>
    private void Write()
    {
        try
        {
            Core.Log.Write();
            Core.LogDiskFull = false;
        }
        catch (DiskFullException)
        {
            // Like the product's log writer: syncs what was written before and retries the rest when there may be free space.
            Core.LogDiskFull = true;
            cluster.Coverage.Count("node: log refused, disk full");
        }

        process.AfterForReplicas(process.Machine.Random.Exponential(process.Machine.SyncTime), Sync);
    }

    /// <summary>Second half of a flush. Entries appended since the first half are not covered.</summary>
    private void Sync()
    {
        if (Core.Log.Options.SyncOnWrite || cluster.Clock.Now - _lastSync >= (long)Core.Log.Options.SyncInterval.TotalMicroseconds)
        {
            Core.Log.Sync();
            _lastSync = cluster.Clock.Now;
        }

        Core.LogFlushed();
        _flushing = false;
        if (Core.Log.HasPending)
        {
            ScheduleWrite(
                Core.DiskFull
                    ? process.Machine.Random.Between(50L, 1_000L) * VirtualClock.Millisecond
                    : process.Machine.Random.Between(2L, 40L)
            );
        }
    }

    public void FlushMemTables()
    {
        if (!Core.Checkpoints.FlushMemTables())
        {
            cluster.Coverage.Count("node: memtable not flushed, disk full");
            process.AfterForReplicas(100 * VirtualClock.Millisecond, FlushMemTables);
        }
    }

    public void UpdateReplicas()
    {
        if (!Core.UpdateReplicas())
        {
            process.AfterForReplicas(100 * VirtualClock.Millisecond, UpdateReplicas);
        }
    }

    private void ScheduleCheckpoint() =>
        process.AfterForReplicas(process.Machine.Random.Exponential(cluster.Profile.CheckpointInterval), () =>
        {
            ScheduleCheckpoint();
            try
            {
                Core.Sizes.Refresh();
                Core.Checkpoints.Run();
            }
            catch (DiskFullException)
            {
                cluster.Coverage.Count("node: checkpoint refused, disk full");
            }
        });

    /// <summary>Background work of the log's threads: preparing and sealing segments.</summary>
    private void ScheduleIdleWork() => process.AfterForReplicas(process.Machine.Random.Exponential(500 * VirtualClock.Millisecond), () =>
        {
            ScheduleIdleWork();
            try
            {
                if (Core.Log.WantsNextSegment)
                {
                    Core.Log.PrepareNextSegment();
                }

                if (!Core.Log.IsSealed && process.Machine.Random.Chance(0.3) && !_flushing)
                {
                    Core.Log.Seal();
                    Core.LogFlushed();
                }
            }
            catch (DiskFullException)
            {
                cluster.Coverage.Count("node: log refused, disk full");
            }
        });
}
