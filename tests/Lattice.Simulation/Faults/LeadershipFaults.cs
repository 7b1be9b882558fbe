using System.Text;
using Lattice.Core.Catalog;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Faults;

/// <summary>Leader changes without a failure, and clock jumps.</summary>
internal static class LeadershipFaults
{
    public static IEnumerable<Fault> All =>
        [
            new("leadership is transferred", Transfer),
            new("an operator sets the preferred leader", Prefer),
            new("a node campaigns", Campaign),
            new("a peer is wrongly reported as down", FalseAlarm),
            new("a clock jumps", ClockJump),
        ];

    private static Healing? Transfer(SimulatedCluster cluster, SeededRandom random)
    {
        uint group = random.Pick([.. cluster.Groups]);
        int target = random.Pick([.. cluster.Machines]).Id;
        if (cluster.LeaderOf(group, out int leader) is null || leader == target)
        {
            return null;
        }

        cluster.Trace.Line(leader, $"group {group}: is asked to transfer its leadership to node {target}");
        cluster.Do(leader, group, r => r.Raft.TransferLeadership(target));
        return Healing.None;
    }

    /// <summary>Sets or clears the preferred leader. The last committed preference is checked at the end of the run.</summary>
    private static Healing? Prefer(SimulatedCluster cluster, SeededRandom random)
    {
        int wanted = random.Chance(0.3) ? 0 : random.Pick([.. cluster.Machines]).Id;
        if (cluster.LeaderOf(0, out int leader) is null)
        {
            return null;
        }

        byte[] batch = SystemRecordBatch.Write(
            Encoding.UTF8.GetBytes(LeaderPreference.Key),
            new LeaderPreference { Node = wanted }.Encode()
        );
        cluster.Do(leader, 0, r => r.Write(batch, outcome => cluster.Coverage.Count($"leaders: preference {outcome.Kind}")));
        return Healing.None;
    }

    private static Healing Campaign(SimulatedCluster cluster, SeededRandom random)
    {
        cluster.Do(random.Pick([.. cluster.Machines]).Id, random.Pick([.. cluster.Groups]), r => r.Raft.Campaign());
        return Healing.None;
    }

    private static Healing FalseAlarm(SimulatedCluster cluster, SeededRandom random)
    {
        int suspect = random.Pick([.. cluster.Machines]).Id;
        foreach (Machine machine in cluster.Machines.Where(m => m.Id != suspect && random.Chance(0.7)))
        {
            foreach (uint group in cluster.Groups)
            {
                cluster.Do(machine.Id, group, r => r.Raft.ReportPeerDown(suspect));
            }
        }

        return Healing.None;
    }

    private static Healing ClockJump(SimulatedCluster cluster, SeededRandom random)
    {
        Machine machine = random.Pick([.. cluster.Machines]);
        double most = cluster.Profile.ClockSkew.TotalMilliseconds;
        var next = TimeSpan.FromMilliseconds((2 * most * random.NextDouble()) - most);
        if (!OneMayBeFarOff(cluster))
        {
            machine.Clock.Skew = next;
            return Healing.None;
        }

        // The clock is one day ahead for half a second. No record may expire because of it.
        cluster.Coverage.Count("fault: a clock is a day ahead");
        machine.Clock.Skew = TimeSpan.FromDays(1);
        cluster.Clock.After(500 * VirtualClock.Millisecond, () => machine.Clock.Skew = next);
        return Healing.None;
    }

    /// <summary>A leader needs the clocks of two other voters, both correct, to detect that its own is wrong.</summary>
    private static bool OneMayBeFarOff(SimulatedCluster cluster) =>
        cluster.Machines.All(m => m.Clock.Skew < TimeSpan.FromHours(1) && m.Process is { Alive: true })
        && cluster.Groups.All(group => cluster.LeaderOf(group, out _) is { } leader && leader.Configuration.Voters.Count >= 3);
}
