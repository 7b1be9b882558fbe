using Lattice.Client;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Core.State;
using Lattice.Core.Upgrade;
using Lattice.Grains.Requests;
using Lattice.Simulation.Breaks;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Library;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Tests;

/// <summary>A new, quiet cluster with two data groups, and a client.</summary>
internal sealed class ClientScenario
{
    private ulong _clients;

    public ClientScenario(Func<ReplicaSettings, ReplicaSettings>? change = null, LevelRange? levels = null, long? reserve = null)
    {
        ReplicaSettings settings = change?.Invoke(new()) ?? new();
        Cluster = QuietCluster.Start(
            1,
            Clock,
            profile => profile with { Shards = 2, Replica = settings, ReserveBytes = reserve ?? profile.ReserveBytes },
            levels: levels,
            rule: new Faults(this)
        );
        Client = Connect();
    }

    /// <summary>A group whose replicas receive no messages from each other.</summary>
    public uint? Unavailable { get; set; }

    /// <summary>Messages of this kind are lost.</summary>
    public MessageKind? Dropped { get; set; }

    public VirtualClock Clock { get; } = new();

    public SimulatedCluster Cluster { get; }

    public LatticeClient Client { get; }

    /// <summary>Keys in both groups.</summary>
    public static ReadOnlyMemory<byte>[] Keys(int count) => [.. Enumerable.Range(0, count).Select(i => LibraryTypes.Bytes($"k/{i:0000}"))];

    public StateMachine StateOf(uint group) => Cluster[Cluster.LeaderOf(Clock, group)].Process!.Core.Find(group)!.Loop.State;

    public uint GroupOf(string key) => Cluster.Catalog.GroupOf(SlotHash.SlotOf(LibraryTypes.Bytes(key)))!.Value;

    /// <summary>Keys of one group, with a prefix.</summary>
    public IEnumerable<string> KeysOf(uint group, string prefix = "k/") =>
        Enumerable.Range(0, int.MaxValue).Select(i => $"{prefix}{i}").Where(key => GroupOf(key) == group);

    public LatticeClient Connect() => SimulatedGatewayPool.CreateClient(Cluster, new SeededRandom(1 + (100 * _clients++)));

    public void Order(Func<SystemCatalog, Configuration, SystemCatalog> plan) => Cluster.Order(Clock, plan);

    public void Run(Func<Task> application)
    {
        Task? task = null;
        Clock.After(0, () => task = application());
        Until(() => task is { IsCompleted: true });
        task!.GetAwaiter().GetResult();
    }

    public void Until(Func<bool> holds) => Assert.True(Clock.RunUntil(Clock.Now + (120 * VirtualClock.Second), holds));

    public Task DelayAsync(double milliseconds) => Task.Delay(TimeSpan.FromMilliseconds(milliseconds), Clock);

    /// <summary>Stops all nodes, replaces their data, and starts them.</summary>
    public void ReplaceAll(Action<Machine> replace)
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
            replace(machine);
            machine.KeptDown = false;
        }

        Cluster.Monitor.Reset();
        Cluster.StartAll();
    }

    private sealed class Faults(ClientScenario scenario) : DeliberateBreak
    {
        public override bool Drops(uint group, Message message) => group == scenario.Unavailable || message.Kind == scenario.Dropped;
    }
}
