using Lattice.Client;
using Lattice.Core.Replication;
using Lattice.Core.State;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Library;
using Lattice.Simulation.Runtime;
using Xunit;

namespace Lattice.Simulation.Tests;

/// <summary>A new, quiet cluster with two data groups, and a client.</summary>
internal sealed class ClientScenario
{
    public ClientScenario(Func<ReplicaSettings, ReplicaSettings>? change = null)
    {
        Cluster = QuietCluster.Start(1, Clock, profile => profile with { Shards = 2, Replica = change?.Invoke(new()) ?? new() });
        Client = SimulatedGatewayPool.CreateClient(Cluster, new SeededRandom(1));
    }

    public VirtualClock Clock { get; } = new();

    public SimulatedCluster Cluster { get; }

    public LatticeClient Client { get; }

    /// <summary>Keys in both groups.</summary>
    public static ReadOnlyMemory<byte>[] Keys(int count) => [.. Enumerable.Range(0, count).Select(i => LibraryTypes.Bytes($"k/{i:0000}"))];

    public StateMachine StateOf(uint group) => Cluster[Cluster.LeaderOf(Clock, group)].Process!.Core.Find(group)!.Loop.State;

    public void Run(Func<Task> application)
    {
        Task? task = null;
        Clock.After(0, () => task = application());
        Until(() => task is { IsCompleted: true });
        task!.GetAwaiter().GetResult();
    }

    public void Until(Func<bool> holds) => Assert.True(Clock.RunUntil(Clock.Now + (120 * VirtualClock.Second), holds));

    public Task DelayAsync(double milliseconds) => Task.Delay(TimeSpan.FromMilliseconds(milliseconds), Clock);

    public void RestoreAll(NodeBackup backup)
    {
        foreach (Machine machine in Cluster.Machines)
        {
            machine.KeptDown = true;
            Cluster.ProcessDied(machine, "killed");
        }

        // Connections end with their processes, so that no earlier message arrives after the restore.
        Clock.RunUntil(Clock.Now + (30 * VirtualClock.Second));
        foreach (Machine machine in Cluster.Machines)
        {
            backup.Restore(machine);
            machine.KeptDown = false;
        }

        Cluster.Monitor.Reset();
        Cluster.StartAll();
    }
}
