using System.Text;
using Lattice.Core.Upgrade;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.History;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Tests;

/// <summary>Revisions that clients received must stay unique after a cluster lost part of its history.</summary>
public sealed class RevisionTests
{
    private const long Timeout = 60 * VirtualClock.Second;
    private const uint Group = 1;
    private const string Key = "key";

    private readonly VirtualClock _clock = new();
    private readonly RevisionLedger _ledger = new();

    [Theory]
    [InlineData(1, FeatureLevels.Newest)]
    [InlineData(2, FeatureLevels.Newest)]
    [InlineData(3, FeatureLevels.Newest)]
    [InlineData(4, FeatureLevels.First)]
    [InlineData(5, FeatureLevels.First)]
    [InlineData(6, 4)]
    public void No_revision_is_reused_when_a_backup_is_restored_twice_and_only_an_old_level_is_raised(int seed, int levelOfBackup)
    {
        SimulatedCluster cluster = QuietCluster.Start(seed, _clock, levels: new LevelRange(levelOfBackup, levelOfBackup));
        Write(cluster, "in the backup");
        _clock.RunUntil(_clock.Now + Timeout);
        NodeBackup[] backups = [.. cluster.Machines.Select(m => NodeBackup.Take(m.Process!))];
        cluster.Levels = FeatureLevels.OfThisBinary;
        foreach (string life in (string[])["lost", "after a restore", "after another restore"])
        {
            for (int i = 0; i < 5; i++)
            {
                Write(cluster, $"{life}, {i}");
            }

            RestoreAll(cluster, backups);
        }

        _clock.RunUntil(_clock.Now + Timeout);
        Assert.All(cluster.Machines, m => Assert.Equal(Math.Max(levelOfBackup, FeatureLevels.Oldest), m.Process!.Core.Level));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void No_revision_is_reused_after_a_forced_recovery(int seed)
    {
        SimulatedCluster cluster = QuietCluster.Start(seed, _clock);
        Write(cluster, "held by all");
        _clock.RunUntil(_clock.Now + Timeout);
        int leader = cluster.LeaderOf(_clock, Group);
        Machine left = cluster.Machines.First(m => m.Id != leader);
        Stop(cluster, left);
        for (int i = 0; i < 5; i++)
        {
            Write(cluster, $"held by the others, {i}");
        }

        foreach (Machine lost in cluster.Machines.Where(m => m != left))
        {
            Stop(cluster, lost);
        }

        cluster.Monitor.Reset();
        left.KeptDown = false;
        cluster.Start(left);
        foreach (uint group in cluster.Groups)
        {
            cluster.Do(left.Id, group, r => r.Raft.ForceRecovery());
        }

        for (int i = 0; i < 5; i++)
        {
            Write(cluster, $"after the election, {i}");
        }
    }

    private void RestoreAll(SimulatedCluster cluster, NodeBackup[] backups)
    {
        foreach (Machine machine in cluster.Machines)
        {
            Stop(cluster, machine);
        }

        // Connections end with their processes, so that no earlier message arrives after the restore.
        _clock.RunUntil(_clock.Now + (5 * VirtualClock.Second));
        foreach ((Machine machine, NodeBackup backup) in cluster.Machines.Zip(backups))
        {
            backup.Restore(machine);
            machine.KeptDown = false;
        }

        cluster.Monitor.Reset();
        cluster.StartAll();
    }

    private static void Stop(SimulatedCluster cluster, Machine machine)
    {
        machine.KeptDown = true;
        cluster.ProcessDied(machine, "killed");
    }

    /// <summary>Retries a write until it is executed, and checks its revision against all earlier ones.</summary>
    private void Write(SimulatedCluster cluster, string value)
    {
        byte[] batch = new WriteBatchBuilder().Command().Put(Encoding.UTF8.GetBytes(Key), Encoding.UTF8.GetBytes(value)).Build();
        _ledger.Record(Key, cluster.WriteUntilDone(_clock, Group, batch), value);
    }
}
