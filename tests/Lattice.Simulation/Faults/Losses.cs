using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Simulation.Cluster;

namespace Lattice.Simulation.Faults;

/// <summary>
/// Decides when a node may lose acknowledged data. A majority tolerates one such loss at a time: until every group has recovered
/// from it, a second one may lose acknowledged writes in any system.
/// </summary>
internal static class Losses
{
    public static bool MayLose(SimulatedCluster cluster, Machine machine)
    {
        if (machine.Process is null)
        {
            return false;
        }

        foreach (uint group in cluster.Groups)
        {
            if (
                cluster.LeaderOf(group, out _) is not { } leader
                || leader.Configuration.IsJoint
                || leader.Configuration.Voters.Count < 3
                || leader.LastIndex != leader.Applied.Index
                || !AllIntact(cluster, group, leader, except: 0)
                || !VotersAgree(cluster, group, leader.Configuration)
            )
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Whether all voters, except possibly one, run with everything that they acknowledged.</summary>
    public static bool AllIntact(SimulatedCluster cluster, uint group, ReplicaStatus leader, int except) =>
        leader.Configuration.Voters.All(node => node == except || IsIntact(cluster[node], group, leader));

    /// <summary>
    /// Whether every voter has applied the leader's configuration. Until then it needs a majority of the former one, in which a node
    /// that was just promoted has no vote.
    /// </summary>
    private static bool VotersAgree(SimulatedCluster cluster, uint group, Configuration members) =>
        members.Voters.All(node =>
            cluster[node].Process!.Core.Find(group)!.Status.Configuration is { IsJoint: false } known
            && known.Voters.SetEquals(members.Voters)
            && known.Voters.All(voter => known.IncarnationOf(voter) == members.IncarnationOf(voter))
        );

    private static bool IsIntact(Machine machine, uint group, ReplicaStatus leader) =>
        machine.Process is { Alive: true } process
        && !machine.Damaged
        && machine.Corruption is null
        && process.Core.Find(group)?.Loop.Incarnation == leader.Configuration.IncarnationOf(machine.Id);
}
