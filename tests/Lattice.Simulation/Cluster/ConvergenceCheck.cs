using System.Globalization;
using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Core.Storage;
using Lattice.Simulation.Runtime;
using Lattice.Simulation.State;

namespace Lattice.Simulation.Cluster;

/// <summary>Checks that a cluster completes its moves, and that its replicas become equal.</summary>
internal sealed class ConvergenceCheck(SimulatedCluster cluster)
{
    /// <summary>Maximum time for anything that a working cluster has to do.</summary>
    private const long Timeout = 60 * VirtualClock.Second;

    /// <summary>Runs the cluster until the condition holds. Fails the run with the state of all replicas if it takes too long.</summary>
    public void Await(Func<bool> condition, Func<string> failure)
    {
        if (!cluster.Clock.RunUntil(cluster.Clock.Now + Timeout, condition))
        {
            throw new SimulationFailure($"{failure()}{Environment.NewLine}{Describe()}");
        }
    }

    /// <summary>Waits until the ordered moves of slots are complete, and nothing is left in the groups that gave slots up.</summary>
    public void FinishMoves(string circumstances)
    {
        bool IsFinished() =>
            cluster.Catalog.NextMove is null
            && cluster.Groups.All(g => cluster.LeaderOf(g, out _) is { Slots: null or { HasLeftovers: false, Move: null } });
        if (!cluster.Clock.RunUntil(cluster.Clock.Now + Timeout, IsFinished))
        {
            throw new SimulationFailure(
                $"A move of slots does not finish {circumstances}: {cluster.Catalog.NextMove}.{Environment.NewLine}{Describe()}"
            );
        }

        if (cluster.Catalog.Moved.Length > 0)
        {
            cluster.Coverage.Count("slots: have moved");
        }
    }

    /// <summary>Waits until all replicas have applied the same index, and compares their states.</summary>
    public void Converge()
    {
        if (!cluster.Clock.RunUntil(cluster.Clock.Now + Timeout, () => cluster.Groups.All(IsSettled)))
        {
            throw new SimulationFailure($"The replicas do not converge although all faults are healed.{Environment.NewLine}{Describe()}");
        }

        CheckPreferredLeader();
        foreach (uint group in cluster.Groups)
        {
            List<Machine> machines = [.. cluster.Machines.Where(m => cluster.Catalog.IsOn(group, m.Id))];
            Machine first = machines[0];
            foreach (Machine machine in machines)
            {
                if (Observe(machine, group).Fingerprint() != Observe(first, group).Fingerprint())
                {
                    throw new SimulationFailure(
                        $"Group {group}: the states of nodes {first.Id} and {machine.Id} differ at the "
                            + $"end:{Environment.NewLine}{Observe(first, group).DifferencesFrom(Observe(machine, group))}"
                    );
                }
            }
        }
    }

    /// <summary>Checks that the preferred node becomes the leader of all groups and stays it.</summary>
    private void CheckPreferredLeader()
    {
        int wanted = cluster.Machines[0].Process!.Core.Records.Preference.Node;
        if (wanted == 0)
        {
            return;
        }

        bool Leads() =>
            cluster.Groups.All(group =>
                cluster.LeaderOf(group, out int leader) is not null && leader == cluster.Catalog.PreferredLeaderOf(group, wanted)
            );
        if (
            !cluster.Clock.RunUntil(cluster.Clock.Now + Timeout, Leads)
            || cluster.Clock.RunUntil(cluster.Clock.Now + (10 * VirtualClock.Second), () => !Leads())
        )
        {
            throw new SimulationFailure(
                $"Node {wanted} is the preferred leader but does not lead all groups.{Environment.NewLine}{Describe()}"
            );
        }

        cluster.Coverage.Count("leaders: preferred node leads");
        if (!cluster.Clock.RunUntil(cluster.Clock.Now + Timeout, () => cluster.Groups.All(IsSettled)))
        {
            throw new SimulationFailure($"The replicas do not converge after the leadership transfer.{Environment.NewLine}{Describe()}");
        }
    }

    private bool IsSettled(uint group)
    {
        if (cluster.LeaderOf(group, out _) is not { } leader || leader.Configuration.IsJoint)
        {
            return false;
        }

        foreach (Machine machine in cluster.Machines)
        {
            ReplicaStatus? status = machine.Process is { Alive: true } process ? process.Core.Find(group)?.Status : null;
            if (!cluster.Catalog.IsOn(group, machine.Id))
            {
                if (status is not null || leader.Configuration.IsMember(machine.Id) || HasRemains(machine, group))
                {
                    return false;
                }
            }
            else if (
                status is null
                || status.Applied != leader.Applied
                || status.Commit != leader.Commit
                || status.LastIndex != leader.LastIndex
                || status.Role is not (RaftRole.Leader or RaftRole.Follower)
                || !leader.Configuration.Voters.Contains(machine.Id)
            )
            {
                return false;
            }
        }

        return true;
    }

    private static bool HasRemains(Machine machine, uint group) =>
        machine.Process is not { Alive: true } process
        || process.Core.Log.Groups.Contains(group)
        || process.Core.Find(0)!.Loop.State.Records.Engine.Get(StateKeys.Root(group)) is not null;

    public string Describe()
    {
        IEnumerable<string> lines = cluster.Machines.SelectMany(machine =>
            machine.Process is not { Alive: true } process
                ? [string.Create(CultureInfo.InvariantCulture, $"  node {machine.Id}: down")]
                : process
                    .Core.Replicas.OrderBy(r => r.Group)
                    .Select(r =>
                        string.Create(
                            CultureInfo.InvariantCulture,
                            $"  node {machine.Id} group {r.Group}: "
                                + $"{r.Status.Role} term {r.Status.Term} leader {r.Status.Leader} first {r.Status.FirstIndex} last "
                                + $"{r.Status.LastIndex} commit {r.Status.Commit} applied {r.Status.Applied.Index} voters "
                                + $"[{string.Join(' ', r.Status.Configuration.Voters)}] learners "
                                + $"[{string.Join(' ', r.Status.Configuration.Learners)}]{DescribeSlots(r.Status.Slots)}"
                        )
                    )
        );
        string placement = string.Join(", ", cluster.Catalog.Groups.Select(g => string.Join(' ', g.Nodes)));
        return string.Join(Environment.NewLine, lines.Append($"  shard map {string.Join(' ', cluster.Catalog.Map)}; nodes {placement}"));
    }

    private static string DescribeSlots(SlotTable? table) =>
        table is null ? "" : $" slots {table.Owned}{(table.Move is { } move ? $", {move.Role} of {move.Slots}" : "")}";

    private static GroupObservation Observe(Machine machine, uint group) => new(machine.Process!.Core.Find(group)!.Loop.State);
}
