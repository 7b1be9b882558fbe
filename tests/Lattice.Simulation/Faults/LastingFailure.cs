using Lattice.Core.Replication;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Faults;

/// <summary>
/// Breaks a minority of every group until the others have served the clients, like the liveness mode of TigerBeetle's simulator. Faults
/// that heal after some seconds hide a cluster that only waits for the broken node.
/// </summary>
internal sealed class LastingFailure(SimulatedCluster cluster, SeededRandom random)
{
    private static readonly (string Name, Func<SimulatedCluster, Machine, SeededRandom, Healing?> Begin)[] Kinds =
    [
        ("is down", CrashFaults.KeepDown),
        ("is paused", CrashFaults.Pause),
        ("has a full disk", DiskFaults.Fill),
        ("is isolated", (cluster, machine, random) => NetworkFaults.Isolate(cluster, random, machine.Id)),
        ("only receives", (cluster, machine, random) => NetworkFaults.OneWay(cluster, random, machine.Id, hears: true)),
        ("only sends", (cluster, machine, random) => NetworkFaults.OneWay(cluster, random, machine.Id, hears: false)),
    ];

    private readonly List<(int Node, string Kind, Healing? Healing)> _broken = [];

    /// <summary>Whether every group tolerates the failure of a node. Its replicas may still be far behind.</summary>
    public bool IsPossible => cluster.Machines.All(m => m.Process is not null) && Losses.MayLose(cluster, cluster.Machines[0]);

    /// <summary>Breaks as many nodes as the groups tolerate, up to a limit.</summary>
    public void Begin(int limit)
    {
        List<Machine> candidates = [.. cluster.Machines];
        random.Mix(candidates);
        List<int> nodes = [];
        foreach (Machine machine in candidates)
        {
            if (nodes.Count < limit && cluster.Groups.All(group => IsMinority(group, [.. nodes, machine.Id])))
            {
                nodes.Add(machine.Id);
            }
        }

        foreach (int node in nodes)
        {
            var kind = random.Pick(Kinds);
            cluster.Coverage.Count($"lasting: a node {kind.Name}");
            cluster.Trace.Line(node, $"FAULT from now on it {kind.Name}");
            _broken.Add((node, kind.Name, kind.Begin(cluster, cluster[node], random)));
        }
    }

    public void Heal() => _broken.ForEach(broken => broken.Healing?.Heal());

    public override string ToString() => string.Join(" and ", _broken.Select(broken => $"node {broken.Node} {broken.Kind}"));

    /// <summary>The nodes have to be a minority in every configuration up to the group's placement.</summary>
    private bool IsMinority(uint group, List<int> nodes)
    {
        ReplicaStatus leader = cluster.LeaderOf(group, out _)!;
        int voters = leader.Configuration.Voters.Count;
        int fewest = cluster.Catalog.NodesOf(group) is { IsEmpty: false } placed ? Math.Min(voters, placed.Length) : voters;
        return 2 * nodes.Count(node => leader.Configuration.IsMember(node) || cluster.Catalog.IsOn(group, node)) < fewest;
    }
}
