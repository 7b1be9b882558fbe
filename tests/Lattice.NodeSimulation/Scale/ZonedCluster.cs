using System.Text;
using Lattice.Client;
using Lattice.Core.Catalog;
using Lattice.Core.Log;
using Lattice.Core.Replication;
using Lattice.Grains.Requests;
using Lattice.NodeSimulation.Nodes;
using Lattice.NodeSimulation.Operators;
using Lattice.Simulation;

namespace Lattice.NodeSimulation.Scale;

/// <summary>Many nodes with the default settings in three zones, with ten groups for each node.</summary>
internal sealed class ZonedCluster
{
    public const int Zones = 3;
    public const int GroupsPerNode = 10;

    private readonly Silos _silos;
    private readonly SeededRandom _random;

    /// <param name="replaceAfter">The setting of that name; zero: the balancer replaces no replicas.</param>
    public ZonedCluster(int nodes, TimeSpan replaceAfter, RunOptions options, Coverage coverage)
    {
        _random = new SeededRandom(options.Seed);
        PooledClock clock = PooledClock.Create();
        var profile = new ClusterProfile
        {
            Nodes = nodes,
            Shards = nodes * GroupsPerNode,
            Replicas = Zones,
            Replica = new ReplicaSettings(),
            Log = new LogOptions { SegmentBytes = 1 << 20, NewLogId = _random.NextUInt64() },
            SnapshotInterval = 500,
            CheckpointInterval = 30 * VirtualClock.Second,
            CacheSize = 1_000,
            ReserveBytes = 0,
            MemTableBytes = 1 << 20,
            Network = new() { MinimumDelay = 500, MeanJitter = 200 },
            SyncTime = 500,
            ClockSkew = TimeSpan.FromMilliseconds(50),
        };
        Cluster = new SimulatedCluster(profile, new FormerFault(null), clock, _random.Fork(), new Trace(clock, options.Trace), coverage);
        _silos = new Silos(Cluster, _random.Fork())
        {
            Configure = settings =>
                settings with
                {
                    Zone = $"zone-{ZoneOf(settings.Node)}",
                    Cluster = settings.Cluster with { ReplaceAfter = replaceAfter },
                },
        };
        Console = new OperatorConsole(_silos, _random.Fork());
    }

    public SimulatedCluster Cluster { get; }

    public OperatorConsole Console { get; }

    public TimeSpan Now => TimeSpan.FromMicroseconds(Cluster.Clock.Now);

    public static int ZoneOf(int node) => node % Zones;

    /// <summary>Bootstraps the cluster, and runs a scenario in it.</summary>
    public void Run(Action<ZonedCluster> scenario)
    {
        try
        {
            Cluster.Clock.Confine(() =>
            {
                Cluster.StartAll();
                WaitUntil("one replica of each group in each zone", () => Cluster.Catalog.IsBootstrapped && AreAllComplete());
                WaitUntilBalanced();
                scenario(this);
            });
        }
        finally
        {
            _silos.Running.ToList().ForEach(node => node.Process.Die());
        }
    }

    /// <summary>Whether each group has exactly one voter in each zone, on a node that runs.</summary>
    public bool AreAllComplete() => Cluster.Catalog.Groups.All(IsComplete);

    public bool IsComplete(GroupRecord group) =>
        group.Nodes.Select(ZoneOf).Order().SequenceEqual(Enumerable.Range(0, Zones))
        && group.Nodes.All(node => !Cluster[node].KeptDown)
        && Cluster.LeaderOf(group.Id, out _)?.Configuration is { IsJoint: false } members
        && members.Voters.SetEquals(group.Nodes);

    /// <summary>Cuts the power of nodes, so that the others notice it only by their timeouts.</summary>
    public void Lose(params IEnumerable<int> nodes)
    {
        foreach (int node in nodes)
        {
            Cluster[node].KeptDown = true;
            Cluster.PowerLost(Cluster[node], "for good");
        }
    }

    /// <summary>Adds 1 to a counter of each group, and checks the sums.</summary>
    public void CountInEveryGroup(long expected)
    {
        SystemCatalog catalog = Cluster.Catalog;
        IEnumerable<string> candidates = Enumerable.Range(0, int.MaxValue).Select(number => $"counter/{number}");
        string[] keys = [.. candidates.DistinctBy(GroupOf).Take(catalog.Groups.Length)];
        Cluster.Await("a write in every group", () => Task.WhenAll(keys.Select(CountAsync)));

        uint? GroupOf(string key) => catalog.GroupOf(SlotHash.SlotOf(Encoding.UTF8.GetBytes(key)));

        // Without a repetition: the client's own timeout is the limit.
        async Task CountAsync(string key)
        {
            long sum = await Console.Client.IncrementAsync(key, 1);
            if (sum != expected)
            {
                throw new SimulationFailure($"'{key}' of group {GroupOf(key)} is {sum} instead of {expected}.");
            }
        }
    }

    public void Wait(TimeSpan time) => Cluster.Clock.RunUntil(Cluster.Clock.Now + (long)time.TotalMicroseconds);

    /// <summary>Looks five times a second, because the conditions read all groups.</summary>
    public void WaitUntil(string what, Func<bool> holds)
    {
        for (TimeSpan began = Now; !holds(); Wait(TimeSpan.FromMilliseconds(200)))
        {
            if (Now - began > TimeSpan.FromMinutes(5))
            {
                throw new SimulationFailure($"No progress: {what}.");
            }
        }
    }

    /// <summary>Waits until the balancer has changed nothing for several of its rounds.</summary>
    private void WaitUntilBalanced() => WaitUntil("the end of the balancing", () =>
        {
            SystemCatalog before = Cluster.Catalog;
            Wait(TimeSpan.FromSeconds(5));
            return before.Groups.Zip(Cluster.Catalog.Groups).All(pair => pair.First.Nodes.SequenceEqual(pair.Second.Nodes))
                && AreAllComplete();
        });
}
