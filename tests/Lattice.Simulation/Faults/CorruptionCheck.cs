using Lattice.Core.Replication;
using Lattice.Core.Verification;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Faults;

/// <summary>
/// Finds the remaining corruptions with a scrub, or by comparing the replicas if the stored data is consistent in itself.
/// </summary>
internal sealed class CorruptionCheck(SimulatedCluster cluster)
{
    /// <summary>Maximum time until the replicas have compared their states after the last fault.</summary>
    private const long MaxComparisonTime = 20 * VirtualClock.Second;

    /// <summary>Corruptions that are gone. The result of the run tells whether they did harm.</summary>
    public List<string> Past { get; } = [];

    public void Run()
    {
        foreach (Machine machine in cluster.Machines)
        {
            CorruptionFaults.Scrub(cluster, machine);
        }

        // Data that is consistent but wrong shows only when the replicas reach a common index.
        cluster.Clock.RunUntil(cluster.Clock.Now + MaxComparisonTime, () => !cluster.Machines.Any(IsUnnoticed));
        foreach (Machine machine in cluster.Machines.Where(IsUnnoticed))
        {
            if (machine.Process is { Alive: true } process && process.Core.Replicas.Any(r => NeedsOperator(machine, r.Status)))
            {
                cluster.RebuildUndecided(machine);
                continue;
            }

            if (machine.Corruption!.IsThere())
            {
                throw new SimulationFailure(
                    $"Node {machine.Id} was corrupted ({machine.Corruption.Kind}) and does not detect it."
                        + $"{Environment.NewLine}{new ConvergenceCheck(cluster).Describe()}"
                );
            }

            Past.Add(machine.Corruption.Kind);
            machine.Corruption = null;
            foreach (Replica replica in machine.Process?.Core.Replicas ?? [])
            {
                replica.Loop.Faults.Disarm();
            }
        }
    }

    private static bool IsUnnoticed(Machine machine) => machine is { Corruption: not null, IsHalted: false };

    /// <summary>
    /// Whether the difference needs an operator: two replicas differ, and a third one was lost or can no longer reach the index
    /// at which they differ. If all others are intact, the replicas must decide themselves.
    /// </summary>
    private bool NeedsOperator(Machine machine, ReplicaStatus replica) =>
        IsUndecided(replica)
        && (
            !Losses.AllIntact(cluster, replica.Group, replica, except: machine.Id)
            || replica.Configuration.Voters.Any(node => IsBehindTheLog(node, replica))
        );

    /// <summary>After a restart, a replica no longer knows the entry at which it differed, but the other one does.</summary>
    private bool IsUndecided(ReplicaStatus replica) =>
        replica.Verification == VerificationState.NoMajority
        || (
            replica is { Verification: VerificationState.Unproven, Serves: false }
            && cluster.Machines.Any(m => m.Process?.Core.Find(replica.Group)?.Status.Verification == VerificationState.NoMajority)
        );

    /// <summary>Such a replica needs a snapshot, and after installing one it has no state of its own to compare.</summary>
    private bool IsBehindTheLog(int node, ReplicaStatus replica) =>
        cluster[node].Process?.Core.Find(replica.Group) is { } other && other.Status.LastIndex + 1 < replica.FirstIndex;
}
