using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Grains;
using Lattice.Node.Verifiers;

namespace Lattice.Cluster.Tests.Verification;

/// <summary>A group on three of six nodes, as node 1 sees it.</summary>
public sealed class VerifierPlanTests
{
    private static readonly VerifierPlan Plan = new(1, new HashSet<int> { 1, 2, 3, 4, 5, 6 });
    private static readonly ReplicaStatus Replica = new()
    {
        Group = 1,
        Applied = new LogPosition(7, 1),
        Configuration = new() { Voters = [1, 2, 3] },
    };
    private static readonly VerifierReport Agreed = new()
    {
        Group = 1,
        Verdict = "Agree",
        AgreedIndex = 7,
        Compared = [1, 2, 3],
    };

    [Fact]
    public void A_group_is_idle_once_its_own_members_agree_at_the_last_entry()
    {
        Assert.True(Plan.IsIdle(Replica, Agreed));
        Assert.False(Plan.IsIdle(Replica, Agreed with { AgreedIndex = 6 }));
        Assert.False(Plan.IsIdle(Replica, Agreed with { Compared = [1, 2, 4] }));
    }

    [Fact]
    public void Only_the_loss_of_a_member_causes_another_comparison()
    {
        Assert.True(new VerifierPlan(1, new HashSet<int> { 1, 2, 3 }).IsIdle(Replica, Agreed));
        Assert.False(new VerifierPlan(1, new HashSet<int> { 1, 2, 4 }).IsIdle(Replica, Agreed));
    }

    [Fact]
    public void Without_a_leader_voters_trigger_the_verifier_but_no_replica_that_joins_or_leaves()
    {
        Assert.True(Plan.IsResponsible(Replica));
        Assert.False(Plan.IsResponsible(Replica with { Role = RaftRole.Removed }));
        Assert.False(Plan.IsResponsible(Replica with { Role = RaftRole.Recovering, Configuration = new() }));
    }

    [Fact]
    public void Of_many_idle_groups_those_with_the_oldest_reports_are_compared() =>
        Assert.Equal(
            [1000u, 999u, 998u, 997u],
            VerifierPlan.DueOf(Enumerable.Range(1, 1000).Select(i => Agreed with { Group = (uint)i, AgeSeconds = i }))
        );
}
