using Lattice.Simulation.Cluster;
using Lattice.Simulation.Disk;
using Lattice.Simulation.Runtime;
using Lattice.Simulation.State;

namespace Lattice.Simulation.Faults;

/// <summary>Slow, full, failing, damaged and replaced disks.</summary>
internal static class DiskFaults
{
    public static IEnumerable<Fault> All =>
        [
            new("a disk is slow", Slow),
            new("a disk is full", Full),
            new("a sync fails", FailSyncs),
            new("a disk is replaced by an empty one", Exchange),
            new("a log is lost", LoseLog),
            new("a backup is restored", RestoreBackup),
            new("a bit of the log flips", FlipBit),
            new("reads fail", FailReads),
            new("a write is misdirected", Misdirect),
        ];

    private static Healing Slow(SimulatedCluster cluster, SeededRandom random)
    {
        Machine machine = random.Pick([.. cluster.Machines]);
        machine.SyncTime = random.Between(10L, 300L) * VirtualClock.Millisecond;
        return Healing.Between(random, 500, 10_000, () => machine.SyncTime = cluster.Profile.SyncTime);
    }

    private static Healing Full(SimulatedCluster cluster, SeededRandom random) => Fill(cluster, random.Pick(cluster.Machines), random);

    public static Healing Fill(SimulatedCluster cluster, Machine machine, SeededRandom random)
    {
        machine.Disk.Capacity = machine.Disk.Used + random.Pick([0L, 700L, 5_000L]);
        machine.Store.Full = random.Chance(0.3);

        // Other writers use and release the last free bytes, so one of two related flushes may succeed and the other fail.
        machine.Store.FlushRefusal = random.Pick([0.0, 0.5, 1.0]);
        cluster.Trace.Line(machine.Id, $"its disk is full");
        return Healing.Between(random, 500, 8_000, () =>
        {
            machine.Disk.Capacity = long.MaxValue;
            (machine.Store.Full, machine.Store.FlushRefusal) = (false, 0);
            cluster.Trace.Line(machine.Id, $"its disk has free space");
        });
    }

    private static Healing? FailSyncs(SimulatedCluster cluster, SeededRandom random)
    {
        Machine machine = random.Pick([.. cluster.Machines]);
        if (machine.Process is null)
        {
            return null;
        }

        machine.Disk.FailSyncs = true;
        return Healing.None;
    }

    /// <summary>The failures outlast restarts, so they also interrupt the recovery.</summary>
    private static Healing FailReads(SimulatedCluster cluster, SeededRandom random)
    {
        Machine machine = random.Pick(cluster.Machines);
        machine.Disk.ReadFailure = random.Pick([0.02, 0.2, 1.0]);
        machine.Store.ReadFailure = random.Pick([0.0, 0.01, 0.2]);
        return Healing.Between(random, 500, 8_000, () => machine.Disk.ReadFailure = machine.Store.ReadFailure = 0);
    }

    /// <summary>The node runs on. It has to notice the damage when it reads the entries, or else at its next start.</summary>
    private static Healing? Misdirect(SimulatedCluster cluster, SeededRandom random)
    {
        Machine machine = random.Pick(cluster.Machines);
        if (!Losses.MayLose(cluster, machine))
        {
            return null;
        }

        machine.Damaged = true;
        machine.Disk.Misdirected = new MisdirectedWrite(machine.Disk, random, cluster.Coverage);
        cluster.Trace.Line(machine.Id, $"its next write is misdirected");
        return Healing.Between(random, 100, 4_000, () => cluster.ProcessDied(machine, "killed"));
    }

    private static Healing? Exchange(SimulatedCluster cluster, SeededRandom random) => Lose(cluster, random, machine => machine.Wipe());

    /// <summary>Removes the whole log directory, or only its segments and not the log's identity.</summary>
    private static Healing? LoseLog(SimulatedCluster cluster, SeededRandom random)
    {
        string lost = random.Chance(0.5) ? ".wal" : "";
        return Lose(cluster, random, machine => machine.Disk.Remove(machine.DataDirectory + "/wal", lost));
    }

    /// <summary>Restores an older backup without the log, so the node gets a new incarnation.</summary>
    private static Healing RestoreBackup(SimulatedCluster cluster, SeededRandom random)
    {
        Machine machine = random.Pick([.. cluster.Machines]);
        SimulatedDiskImage disk = machine.Disk.Image();
        RowTree? state = machine.Store.Image();
        cluster.Trace.Line(machine.Id, $"a backup is taken");
        return Healing.Between(random, 1_000, 10_000, () =>
        {
            if (Losses.MayLose(cluster, machine))
            {
                cluster.Coverage.Count("fault: backup restored");
                cluster.ProcessDied(machine, "stopped to restore a backup");
                machine.Disk.Restore(disk);
                machine.Disk.Remove(machine.DataDirectory + "/wal");
                machine.Store.Restore(state);
            }
        });
    }

    /// <summary>Flips a bit in an older segment, where a torn write cannot explain it.</summary>
    private static Healing? FlipBit(SimulatedCluster cluster, SeededRandom random)
    {
        Machine machine = random.Pick([.. cluster.Machines]);
        List<string> segments =
        [
            .. machine
                .Disk.FilesBelow(machine.DataDirectory + "/wal")
                .Where(f => f.EndsWith(".wal", StringComparison.Ordinal))
                .Order(StringComparer.Ordinal),
        ];
        if (segments.Count < 3 || !Losses.MayLose(cluster, machine))
        {
            return null;
        }

        cluster.ProcessDied(machine, "stopped");
        FileContent content = machine.Disk.Find(segments[random.Next(segments.Count - 2)])!;
        content.FlipBit(random.NextInt64(content.Length * 8));
        machine.Damaged = true;
        return Healing.None;
    }

    private static Healing? Lose(SimulatedCluster cluster, SeededRandom random, Action<Machine> lose)
    {
        Machine machine = random.Pick([.. cluster.Machines]);
        if (!Losses.MayLose(cluster, machine))
        {
            return null;
        }

        cluster.ProcessDied(machine, "its disk is lost");
        lose(machine);
        return Healing.None;
    }
}
