using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Faults;

/// <summary>
/// The operator who manages the membership: proposes changes to each group's leader until the configuration is the desired one. A
/// change that is lost with its leader is therefore proposed again.
/// </summary>
internal sealed class MembershipOperator(SimulatedCluster cluster, SeededRandom random)
{
    private readonly SortedSet<int> _removed = [];
    private readonly bool _careful = random.Chance(0.6);

    /// <summary>Nodes that should not be members.</summary>
    public IReadOnlySet<int> Removed => _removed;

    public void Start() => cluster.Clock.After(random.Between(100L, 600L) * VirtualClock.Millisecond, () =>
        {
            foreach (uint group in cluster.Groups)
            {
                if (cluster.LeaderOf(group, out int leader) is { } status && NextChange(group, status) is { } change)
                {
                    Propose(leader, group, change);
                }
            }

            Start();
        });

    /// <summary>
    /// Approves recovery in groups whose voters mostly restarted without their data. All nodes are back, and no data is lost,
    /// because only one node at a time loses anything: <see cref="Losses"/>.
    /// </summary>
    public void DecideRecoveries() => cluster.Clock.After(VirtualClock.Second, () =>
        {
            foreach (uint group in cluster.Groups)
            {
                foreach (Machine machine in cluster.Machines)
                {
                    cluster.Do(machine.Id, group, replica => Decide(machine.Id, replica));
                }
            }

            DecideRecoveries();
        });

    /// <summary>Removes a node from all groups.</summary>
    public void Remove(int node) => _removed.Add(node);

    /// <summary>Makes a removed node a member again.</summary>
    public void Readmit(int node) => _removed.Remove(node);

    /// <summary>Proposes one change, without a retry.</summary>
    public void Propose(int leader, uint group, ConfigurationChange change) => cluster.Do(leader, group, replica =>
        {
            ProposalStatus status = replica.Raft.ProposeConfiguration(change, out LogPosition position);
            cluster.Coverage.Count($"membership: proposals {status}");
            cluster.Trace.Line(leader, $"group {group}: is asked for {string.Join(", ", change.Changes)}: {status} {position}");
        });

    private void Decide(int node, ReplicaLoop replica)
    {
        if (replica.Raft.RecoveryNeedsDecision)
        {
            cluster.Coverage.Count("membership: recoveries decided");
            cluster.Trace.Line(node, $"group {replica.Group}: the operator forces the recovery");
            replica.Raft.ForceRecovery();
        }
    }

    private ConfigurationChange? NextChange(uint group, ReplicaStatus status)
    {
        Configuration configuration = status.Configuration;

        // A group with a placement changes its members by itself. A node leaves the cluster after it has left these groups.
        if (configuration.IsJoint || !cluster.Catalog.NodesOf(group).IsEmpty)
        {
            return null;
        }

        foreach (int node in configuration.Voters.Union(configuration.Learners))
        {
            // A careful operator does not remove a healthy node while another one is down or has lost data. A careless one may
            // leave no majority, and the group must recover once all remaining nodes are reachable.
            if (_removed.Contains(node) && IsDrained(node) && (!_careful || Losses.AllIntact(cluster, group, status, except: node)))
            {
                return ConfigurationChange.Remove(node);
            }
        }

        foreach (int node in configuration.Removed)
        {
            if (!_removed.Contains(node))
            {
                return ConfigurationChange.Readmit(node);
            }
        }

        return NewMember(configuration);
    }

    private bool IsDrained(int node) =>
        cluster.Catalog.Groups.All(g =>
            g.Nodes.IsEmpty || (!g.Nodes.Contains(node) && cluster.LeaderOf(g.Id, out _)?.Configuration.IsMember(node) == false)
        );

    /// <summary>
    /// Adds machines that were created later: the other nodes have them in their configuration files only after a restart.
    /// </summary>
    private ConfigurationChange? NewMember(Configuration configuration)
    {
        foreach (Machine machine in cluster.Machines)
        {
            if (
                !_removed.Contains(machine.Id)
                && !configuration.IsMember(machine.Id)
                && !configuration.Removed.Contains(machine.Id)
                && machine.Process is { Alive: true } process
            )
            {
                return ConfigurationChange.Learner(machine.Id, process.Core.Identity.Incarnation);
            }
        }

        return null;
    }
}
