using Lattice.Cli.Status;
using Lattice.Grains;
using Lattice.Node.Backup;
using Lattice.Node.Status;
using Lattice.Silo.Status;

namespace Lattice.Cli.Tests;

public sealed class ClusterViewTests
{
    [Theory]
    [InlineData(1, 6, "clock 6m 0s ahead")]
    [InlineData(3, -6, "clock 6m 0s behind")]
    public void A_node_whose_clock_differs_from_the_others_is_reported(int node, int minutes, string told)
    {
        const long now = 1_800_000_000_000;
        NodeStatus[] nodes = [Statuses.Node(1, "Follower"), Statuses.Node(2, "Leader"), Statuses.Node(3, "Follower")];
        var view = ClusterView.Of(Statuses.Of([.. nodes.Select(n => n with { ClockMs = now + (n.Node == node ? minutes * 60_000 : 0) })]));
        Assert.Equal(ClusterHealth.Degraded, view.Health);
        Assert.Equal([node], view.Nodes.Where(n => n.Condition == NodeCondition.ClockOff).Select(n => n.Status.Node));
        Assert.Contains(told, StatusText.Render(view), StringComparison.Ordinal);
    }

    [Fact]
    public void Three_running_nodes_that_are_up_to_date_are_healthy()
    {
        var view = ClusterView.Of(Statuses.Healthy());

        Assert.Equal((ClusterHealth.Healthy, true, 3, 3), (view.Health, view.HasMajority, view.ReachableVoters, view.Voters));
        Assert.Equal(["Leader", "Follower", "Follower"], view.Nodes.Select(n => n.RoleText));
    }

    [Fact]
    public void A_new_cluster_that_has_only_its_system_group_is_unavailable()
    {
        ClusterStatus status = Statuses.Healthy();

        var view = ClusterView.Of(status with { Nodes = [.. status.Nodes.Select(n => n with { Groups = [n.Groups[0]] })] });

        Assert.Equal(ClusterHealth.Unavailable, view.Health);
        Assert.Equal("Not bootstrapped yet: 3/3 reachable", MajorityText.Of(view));
    }

    [Fact]
    public void A_cluster_is_unavailable_while_no_node_has_created_a_group_that_has_slots()
    {
        var placement = new ClusterPlacement
        {
            Groups =
            [
                new()
                {
                    Group = 1,
                    Nodes = [],
                    Slots = 8192,
                },
                new()
                {
                    Group = 2,
                    Nodes = [],
                    Slots = 8192,
                },
            ],
        };

        var view = ClusterView.Of(Statuses.Healthy() with { Placement = placement });

        Assert.Equal(ClusterHealth.Unavailable, view.Health);
        Assert.Equal([2U], view.GroupsWithoutMajority);
    }

    [Theory]
    [InlineData(0UL, true)]
    [InlineData(7UL, false)]
    public void A_group_of_which_no_node_has_data_is_reported(ulong lastOfNode3, bool isReported)
    {
        ClusterStatus status = Statuses.Healthy() with
        {
            Placement = new ClusterPlacement
            {
                Groups =
                [
                    new GroupPlacement
                    {
                        Group = 1,
                        Nodes = [1, 2, 3],
                        Slots = 16384,
                    },
                ],
            },
        };
        foreach (int node in (int[])[1, 2, 3])
        {
            status = status.With(node, g => g with { Role = "Recovering", Leader = 0, LastIndex = node == 3 ? lastOfNode3 : 0 });
        }

        Assert.Equal(
            isReported,
            ClusterView.Of(status).Problems.Any(p => p.Contains("no node has data of group 1", StringComparison.Ordinal))
        );
    }

    [Theory]
    [InlineData("Follower", 1)]
    [InlineData("Removed", 0)]
    public void The_findings_of_a_removed_node_are_left_out(string role, int problems)
    {
        NodeStatus third = Statuses.Node(3, role) with { Problems = ["Node 1 has the data of another cluster."] };

        Assert.Equal(problems, ClusterView.Of(Statuses.Of(Statuses.Node(1, "Follower"), Statuses.Node(2, "Leader"), third)).Problems.Count);
    }

    [Fact]
    public void A_group_that_only_a_removed_node_knows_counts_neither_for_the_status_nor_for_a_backup()
    {
        NodeStatus removed = Statuses.Node(4, "Removed", voters: [1, 2, 3, 4]);
        removed = removed with { Groups = [.. removed.Groups, removed.Groups[0] with { Group = 7, Role = "Recovering", Leader = 0 }] };
        ClusterStatus status = Statuses.Of([.. Statuses.Healthy().Nodes.Append(removed).Select(n => n with { NewestLevel = 4 })]);

        var view = ClusterView.Of(status);

        Assert.Empty(view.GroupsWithoutMajority);
        Assert.True(view.HasMajority);
        Assert.Equal([0U, 1U], BackupSources.Choose(status).SelectMany(groups => groups));
    }

    [Theory]
    [InlineData("Recovering", 0, 2)]
    [InlineData("Follower", 1, 3)]
    public void A_backup_reads_from_the_leader_unless_a_replica_follows_a_later_one(string role, int follows, int source)
    {
        NodeStatus ahead = Statuses.Node(3, role);
        ahead = ahead with
        {
            Groups = [.. ahead.Groups.Select(g => g with { Term = g.Term + 5, Leader = follows, Applied = g.Applied + 5 })],
        };
        NodeStatus[] nodes = [Statuses.Node(2, "Leader", dataLeader: 2), ahead];

        ClusterStatus status = Statuses.Of([.. nodes.Select(node => node with { NewestLevel = 4 })]);

        Assert.Equal(source, Assert.Single(BackupSources.Choose(status)).Key);
    }

    [Fact]
    public void A_few_entries_of_lag_under_load_are_healthy()
    {
        var view = ClusterView.Of(
            Statuses.Of(
                Statuses.Node(1, "Follower"),
                Statuses.Node(2, "Leader"),
                Statuses.Node(3, "Follower", applied: Statuses.Commit - 40)
            )
        );

        Assert.Equal(ClusterHealth.Healthy, view.Health);
        Assert.Equal(40UL, view.Nodes[2].Lag);
    }

    [Fact]
    public void A_follower_that_lacks_an_entry_for_seconds_is_degraded()
    {
        ClusterStatus status = Statuses
            .Healthy()
            .With(1, g => g with { EarlierCommit = Statuses.Commit })
            .With(3, g => g with { Applied = Statuses.Commit - 1 });

        var view = ClusterView.Of(status);

        Assert.Equal((ClusterHealth.Degraded, NodeCondition.CatchingUp, 1UL), (view.Health, view.Nodes[2].Condition, view.Nodes[2].Lag));
    }

    [Fact]
    public void A_follower_that_is_far_behind_is_degraded()
    {
        var view = ClusterView.Of(
            Statuses.Of(Statuses.Node(1, "Follower"), Statuses.Node(2, "Leader"), Statuses.Node(3, "Follower", applied: 10))
        );

        Assert.Equal((ClusterHealth.Degraded, NodeCondition.CatchingUp, 4990UL), (view.Health, view.Nodes[2].Condition, view.Nodes[2].Lag));
    }

    [Fact]
    public void A_cluster_with_a_dead_node_is_degraded()
    {
        var view = ClusterView.Of(Statuses.Of(Statuses.Node(1, "Follower"), Statuses.Node(2, "Leader"), Statuses.Dead(3)));

        Assert.Equal((ClusterHealth.Degraded, true, 2, 3), (view.Health, view.HasMajority, view.ReachableVoters, view.Voters));
    }

    [Fact]
    public void A_cluster_without_a_majority_is_unavailable()
    {
        var view = ClusterView.Of(Statuses.Of(Statuses.Node(1, "Follower", leader: 0), Statuses.Dead(2), Statuses.Dead(3)));

        Assert.Equal((ClusterHealth.Unavailable, false, 1), (view.Health, view.HasMajority, view.ReachableVoters));
    }

    [Fact]
    public void A_cluster_with_a_leaderless_data_group_is_unavailable()
    {
        var view = ClusterView.Of(
            Statuses.Of(
                Statuses.Node(1, "Follower", dataRole: "Candidate", dataLeader: 0),
                Statuses.Node(2, "Leader", dataLeader: 0),
                Statuses.Node(3, "Follower", dataLeader: 0)
            )
        );

        Assert.Equal(ClusterHealth.Unavailable, view.Health);
        Assert.Equal([1U], view.GroupsWithoutLeader);
    }

    [Theory]
    [InlineData("NoMajority")]
    [InlineData("Arbitrating")]
    public void A_cluster_with_a_group_that_stopped_serving_because_its_replicas_differ_is_unavailable(string verification)
    {
        var view = ClusterView.Of(
            Statuses
                .Healthy()
                .With(1, g => g with { Verification = verification, Serves = false })
                .With(3, g => g with { Verification = verification, Serves = false })
        );

        Assert.Equal((ClusterHealth.Unavailable, false), (view.Health, view.HasMajority));
        Assert.Equal([1U], view.GroupsUndecided);
        Assert.Equal([NodeCondition.Differs, NodeCondition.Ready, NodeCondition.Differs], view.Nodes.Select(n => n.Condition));
    }

    [Fact]
    public void An_unconfirmed_leader_makes_the_cluster_unavailable()
    {
        var view = ClusterView.Of(Statuses.Healthy().With(1, g => g with { Verification = "Unproven", Serves = false }));

        Assert.Equal((ClusterHealth.Unavailable, NodeCondition.Unproven), (view.Health, view.Nodes[0].Condition));
        Assert.Equal([1U], view.GroupsUnproven);
    }

    [Fact]
    public void An_unconfirmed_leader_with_the_only_state_does_not_make_the_cluster_unavailable()
    {
        var view = ClusterView.Of(Statuses.Healthy().With(1, g => g with { Verification = "Unproven" }));

        Assert.Equal((ClusterHealth.Healthy, true), (view.Health, view.HasMajority));
    }

    [Fact]
    public void An_unconfirmed_follower_makes_the_cluster_degraded()
    {
        var view = ClusterView.Of(Statuses.Healthy().With(3, g => g with { Verification = "Unproven", Serves = false }));

        Assert.Equal((ClusterHealth.Degraded, NodeCondition.Unproven), (view.Health, view.Nodes[2].Condition));
    }

    [Fact]
    public void A_diverged_replica_neither_leads_nor_votes()
    {
        var view = ClusterView.Of(Statuses.Healthy().With(1, g => g with { Verification = "Diverged", Serves = false }));

        Assert.Equal((ClusterHealth.Unavailable, NodeCondition.Differs), (view.Health, view.Nodes[0].Condition));
        Assert.Equal([1U], view.GroupsWithoutLeader);
    }

    [Fact]
    public void An_open_incident_makes_the_cluster_degraded()
    {
        var open = new Incident
        {
            Id = "1",
            At = DateTimeOffset.UnixEpoch,
            Group = 1,
            Kind = IncidentKind.Difference,
            Nodes = [3],
        };
        var view = ClusterView.Of(
            Statuses.Healthy().WithVerifiers(Statuses.Verifier(0), Statuses.Verifier(1) with { OpenIncidents = [open] })
        );

        Assert.Equal((ClusterHealth.Degraded, true), (view.Health, view.HasMajority));
        Assert.Equal([open], view.OpenIncidents);
    }

    [Fact]
    public void A_missing_verifier_does_not_change_the_clusters_health()
    {
        var view = ClusterView.Of(Statuses.Healthy().WithVerifiers());

        Assert.Equal(ClusterHealth.Healthy, view.Health);
        Assert.Equal([0U, 1U], view.GroupsWithoutVerifier);
    }

    [Fact]
    public void Disabled_verification_does_not_change_the_clusters_health()
    {
        var view = ClusterView.Of(Statuses.Healthy().With(3, g => g with { Verification = "Off" }));

        Assert.Equal((ClusterHealth.Healthy, true), (view.Health, view.Nodes[2].IsUnverified));
    }

    [Theory]
    [InlineData("Learner")]
    [InlineData("Recovering")]
    public void A_joining_node_makes_the_cluster_degraded(string role)
    {
        int[] voters = [1, 2];
        int[] learners = [3];
        var view = ClusterView.Of(
            Statuses.Of(
                Statuses.Node(1, "Follower", voters: voters, learners: learners),
                Statuses.Node(2, "Leader", voters: voters, learners: learners),
                Statuses.Node(3, role, dataRole: role, voters: voters, learners: learners)
            )
        );

        Assert.Equal((ClusterHealth.Degraded, NodeCondition.CatchingUp), (view.Health, view.Nodes[2].Condition));
    }

    [Fact]
    public void A_recovering_voter_does_not_count_towards_the_majority()
    {
        var view = ClusterView.Of(
            Statuses.Of(
                Statuses.Dead(1),
                Statuses.Node(2, "Follower", leader: 0, dataRole: "Follower", dataLeader: 0),
                Statuses.Node(3, "Recovering", leader: 0, dataRole: "Recovering", dataLeader: 0)
            )
        );

        Assert.Equal((ClusterHealth.Unavailable, 2, 1), (view.Health, view.ReachableVoters, view.AbleVoters));
        string text = StatusText.Render(view);
        Assert.Contains("\nMajority recovering: 2/3 reachable, 1 can vote\n", text, StringComparison.Ordinal);
        Assert.Contains("   waits for node 1\n", text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_without_a_replica_of_some_group_makes_the_cluster_degraded()
    {
        int[] all = [1, 2, 3, 4];
        NodeStatus[] nodes =
        [
            Statuses.Node(1, "Follower", voters: all),
            Statuses.Node(2, "Leader", voters: all),
            Statuses.Node(3, "Follower", voters: all),
            Statuses.Node(4, "Follower", voters: all),
        ];
        var view = ClusterView.Of(
            Statuses.Of([
                .. nodes.Select(n =>
                    n with
                    {
                        Groups = n.Node == 4 ? [n.Groups[0]] : [n.Groups[0], n.Groups[1] with { Voters = [1, 2, 3] }],
                    }
                ),
            ])
        );

        Assert.Equal(ClusterHealth.Degraded, view.Health);
        Assert.Equal([1U], view.Nodes[3].GroupsWithoutVote);
        string text = StatusText.Render(view);
        Assert.Contains("\nQuorum: 3/3\n", text, StringComparison.Ordinal);
        Assert.Contains("   no vote in group 1\n", text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_receives_a_copy_shows_how_much_has_arrived()
    {
        ClusterStatus status = Statuses
            .Healthy()
            .With(1, g => g with { StateBytes = 2L << 30 })
            .With(3, g => g with { Role = "Learner", CopiedBytes = 600 << 20 });

        Assert.Contains("   copies group 1: 600 MiB of about 2 GiB", StatusText.Render(ClusterView.Of(status)), StringComparison.Ordinal);
    }

    [Fact]
    public void A_running_nonmember_makes_the_cluster_degraded()
    {
        NodeStatus outside = Statuses.Node(4, "Removed", dataRole: "Removed");
        var view = ClusterView.Of(
            Statuses.Of(Statuses.Node(1, "Follower"), Statuses.Node(2, "Leader"), Statuses.Node(3, "Follower"), outside)
        );

        Assert.Equal((ClusterHealth.Degraded, NodeCondition.Outside), (view.Health, view.Nodes[3].Condition));
        Assert.Contains("\nQuorum: 3/3\n", StatusText.Render(view), StringComparison.Ordinal);
    }

    [Fact]
    public void An_expected_node_that_is_not_running_yet_changes_nothing()
    {
        var view = ClusterView.Of(
            Statuses.Of(Statuses.Node(1, "Follower"), Statuses.Node(2, "Leader"), Statuses.Node(3, "Follower"), Statuses.Dead(4))
        );

        Assert.Equal((ClusterHealth.Healthy, NodeCondition.NotStarted), (view.Health, view.Nodes[3].Condition));
    }

    [Fact]
    public void A_member_unknown_to_the_queried_node_is_shown()
    {
        int[] all = [1, 2, 3, 4];
        var view = ClusterView.Of(
            Statuses.Of(
                Statuses.Node(1, "Follower", voters: all),
                Statuses.Node(2, "Leader", voters: all),
                Statuses.Node(3, "Follower", voters: all)
            )
        );

        Assert.Equal((ClusterHealth.Degraded, NodeCondition.Unreachable), (view.Health, view.Nodes[3].Condition));
    }

    [Fact]
    public void Voters_too_busy_to_answer_are_no_lost_majority_while_their_leader_has_contact()
    {
        var view = ClusterView.Of(
            Statuses.Of(Statuses.Node(1, "Follower", dataRole: "Follower", dataLeader: 3), Statuses.Dead(2), Statuses.Dead(3))
        );

        Assert.Equal((ClusterHealth.Degraded, true), (view.Health, view.HasMajority));
        Assert.Equal([0U, 1U], view.GroupsPartlySeen);
    }

    [Fact]
    public void The_leader_with_the_highest_term_counts()
    {
        NodeStatus deposed = Statuses.Node(1, "Leader", leader: 1);
        NodeStatus current = Statuses.Node(2, "Leader");
        current = current with { Groups = [current.Groups[0] with { Term = 4 }, current.Groups[1]] };

        Assert.Equal(2, GroupView.Of(0, [deposed, current, Statuses.Node(3, "Follower")]).Leader);
    }

    [Fact]
    public void A_node_without_a_replica_of_its_group_is_not_up_to_date()
    {
        NodeStatus empty = Statuses.Node(3, "Follower");
        var view = ClusterView.Of(
            Statuses.Of(Statuses.Node(1, "Follower"), Statuses.Node(2, "Leader"), empty with { Groups = [empty.Groups[0]] })
        );

        Assert.Equal(ClusterHealth.Degraded, view.Health);
    }

    [Fact]
    public void Nodes_without_a_bootstrapped_cluster_are_unavailable()
    {
        ClusterStatus status = Statuses.Of(
            new NodeStatus
            {
                Node = 1,
                Reachable = true,
                Groups = [new GroupStatus { Group = 0, Role = "Follower" }],
            },
            Statuses.Dead(2),
            Statuses.Dead(3)
        );

        Assert.Equal((ClusterHealth.Unavailable, 3), (ClusterView.Of(status with { ClusterId = 0 }).Health, ClusterView.Of(status).Voters));
    }
}
