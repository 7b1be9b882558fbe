using System.Text;
using Lattice.Core.Consensus;
using Lattice.Core.Histories;
using Lattice.Core.Replication;
using Lattice.Core.Startup;
using Lattice.Core.Upgrade;
using Lattice.Simulation.Clients;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Runtime;
using ClusterHistory = Lattice.Core.Histories.History;

namespace Lattice.Simulation.Tests;

/// <summary>Node 3 continues without nodes 1 and 2, which return later.</summary>
public sealed class HistoryTests
{
    private const long Timeout = 60 * VirtualClock.Second;
    private const uint Group = 1;

    private readonly VirtualClock _clock = new();
    private SimulatedCluster _cluster = null!;

    public static TheoryData<int> Seeds => [1, 2, 3];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Nodes_that_have_only_held_elections_join_by_themselves(int seed)
    {
        Begin(seed);
        Stop(1, 2, 3);
        Start(1, 2);
        Await("they elect leaders", () =>
            _cluster.Groups.All(group => _cluster.LeaderOf(group, out _) is { } led && led.Applied.Term == led.Term)
        );
        Stop(1, 2);
        Force(3, "new");

        Start(1, 2);

        AwaitVoters("new", 1, 2, 3);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Nodes_with_later_writes_keep_their_data_and_never_start_with_it(int seed)
    {
        Begin(seed);
        Stop(3);
        Write("abandoned");
        Stop(1, 2);
        Force(3, "new");

        Start(1, 2);

        Await("both stop", () => _cluster[1].IsAbandoned && _cluster[2].IsAbandoned);
        AwaitVoters("new", 3);
        Stop(3);
        Start(1, 2);
        Assert.All(_cluster.Machines, machine => Assert.Null(machine.Process));
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Nodes_that_have_joined_elect_no_leader_without_the_entries_of_the_new_history(int seed)
    {
        Begin(seed);
        Stop(1, 2, 3);
        ClusterHistory forced = Force(3, "new");
        _cluster.Network.Cut(1, 3);
        _cluster.Network.Cut(2, 3);
        Start(1, 2);
        Await("both join", () => HistoryOf(1)?.Id == forced.Id && HistoryOf(2)?.Id == forced.Id);

        Stop(3);

        Assert.False(_clock.RunUntil(_clock.Now + Timeout, () => _cluster.LeaderOf(Group, out _) is not null), "they have a leader");
        _cluster.Network.HealAll();
        Start(3);
        AwaitVoters("new", 1, 2, 3);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Neither_of_two_unrelated_histories_overwrites_the_other(int seed)
    {
        Begin(seed);
        Stop(1, 2, 3);
        ClusterHistory first = Force(3, "first");
        Stop(3);
        ClusterHistory second = Force(1, "second");

        Start(3);
        _clock.RunUntil(_clock.Now + Timeout);

        Assert.Equal(("first", "second"), (ValueOn(3), ValueOn(1)));
        Assert.Equal(first.Id, Assert.Single(_cluster[1].Process!.Core.PeerHistories.Others).Report.Id);
        Assert.Equal(second.Id, Assert.Single(_cluster[3].Process!.Core.PeerHistories.Others).Report.Id);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_forced_node_without_a_write_gives_way_to_the_majority_that_has_later_writes(int seed)
    {
        ForceByMistake(seed, value: null);
        Write("majority");
        _clock.RunUntil(_clock.Now + Timeout);

        Start(3);

        Await("the forced node stops", () => _cluster[3].IsAbandoned);
        Write("later");
        AwaitVoters("later", 1, 2);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_majority_with_later_writes_and_a_forced_node_with_its_own_both_go_on_also_after_a_restart(int seed)
    {
        ForceByMistake(seed, "forced");
        Write("majority");
        _clock.RunUntil(_clock.Now + Timeout);

        Start(3);
        _clock.RunUntil(_clock.Now + Timeout);
        Stop(1, 2);
        Start(1, 2);
        _clock.RunUntil(_clock.Now + Timeout);

        AwaitVoters("majority", 1, 2);
        AwaitVoters("forced", 3);
        Assert.Equal(HistoryOf(3)!.Id, Assert.Single(_cluster[1].Process!.Core.PeerHistories.Others).Report.Id);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_removed_node_ends_no_history_even_if_that_has_no_majority_at_the_moment(int seed)
    {
        ForceByMistake(seed, value: null);
        Remove(3);
        Stop(1, 2);

        Start(3, 1);
        _clock.RunUntil(_clock.Now + Timeout);
        Assert.False(_cluster[1].IsAbandoned || _cluster[3].IsAbandoned);
        Start(2);

        Await("the removed node stops", () => _cluster[3].IsAbandoned);
        Write("later");
        AwaitVoters("later", 1, 2);
    }

    [Fact]
    public void A_running_majority_without_later_writes_joins_the_forced_node()
    {
        ForceByMistake(seed: 1, "forced");
        _clock.RunUntil(_clock.Now + Timeout);

        Start(3);

        AwaitVoters("forced", 1, 2, 3);
    }

    [Fact]
    public void A_promotion_ends_a_majority_with_later_writes()
    {
        ClusterHistory first = Begin(seed: 1);
        GroupEnd[] ends = [.. _cluster.Groups.Select(group => new GroupEnd(group, default, 0, 0))];
        ClusterHistory promoted = first.Promote([new Member(1, 1)], ends, [], isComplete: false, nowMs: 0, who: null, new Random(1));
        _cluster.HasOneHistory = false;

        _cluster[1].Process!.Enter(() => _cluster[1].Process!.Core.History.Meet(promoted));

        Await("all stop", () => _cluster.Machines.All(machine => machine.IsAbandoned));
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_restore_of_all_nodes_begins_a_history_and_that_of_one_node_does_not(int seed)
    {
        ClusterHistory first = Begin(seed);
        NodeBackup backup = NodeBackup.Take(_cluster[1].Process!);
        Stop(1, 2, 3);
        _cluster.Machines.ToList().ForEach(backup.Restore);
        _cluster.ForgetHistory();
        Start(1, 2, 3);
        Write("restored");
        AwaitVoters("restored", 1, 2, 3);
        ClusterHistory restored = HistoryOf(1)!;
        Assert.Equal((first.Id, true), (Assert.Single(restored.Branches).Parent, restored.Branches[0].IsRestore));

        Stop(2);
        backup.Restore(_cluster[2]);
        Start(2);

        AwaitVoters("restored", 1, 2, 3);
        Assert.All(_cluster.Machines, machine => Assert.Equal(restored.Id, machine.Process!.Core.Identity.History));
    }

    [Fact]
    public void A_node_joins_that_became_a_member_after_the_survey_of_a_recovery()
    {
        ClusterHistory first = Begin(seed: 1);
        Member[] surveyed = [.. Enumerable.Range(1, 2).Select(node => _cluster[node].Process!.Core.History.Report().Sender)];
        var branch = new Branch(ClusterHistory.NewBranchId(new Random(1)), first.Id, 0, false, surveyed, [], [], [.. _cluster.Groups]);

        _cluster[1].Process!.Enter(() => _cluster[1].Process!.Core.History.Meet(first.Continue(branch, [])));

        Await("all have the new history", () => _cluster.Machines.All(machine => HistoryOf(machine.Id)?.Id == branch.Id));
        Write("new");
        AwaitVoters("new", 1, 2, 3);
    }

    // Figure 8 of the Raft paper.
    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_write_is_kept_that_was_committed_two_terms_later_past_the_term_of_the_forced_node(int seed)
    {
        Begin(seed);
        _cluster.LeaderOf(Group, out int writer);
        int[] others = [.. Enumerable.Range(1, 3).Except([writer])];
        Stop(others);
        _cluster.Call(writer, CallKind.Write, Group, new WriteBatchBuilder().Command().Put("key"u8, "late"u8).Build(), _ => { });
        _clock.RunUntil(_clock.Now + Timeout);
        Stop(writer);
        Start(others);
        Await("the others elect a leader", () => _cluster.LeaderOf(Group, out _) is not null);
        _cluster.LeaderOf(Group, out int forced);
        int voter = others.Single(node => node != forced);
        Stop(voter);
        _clock.RunUntil(_clock.Now + Timeout);
        Stop(forced);
        Start(writer, voter);
        AwaitVoters("late", writer, voter);
        Stop(writer, voter);
        Force(forced, "new");

        Start(writer, voter);

        Await("both keep their data", () => _cluster[writer].IsAbandoned && _cluster[voter].IsAbandoned);
    }

    [Fact]
    public void A_node_that_has_only_ever_led_is_not_taken_for_an_empty_one()
    {
        _cluster = QuietCluster.Start(seed: 1, _clock, profile => profile with { Nodes = 1 });
        Write("only here");
        Await("it has a history", () => HistoryOf(1) is not null);
        ClusterHistory own = HistoryOf(1)!;
        var branch = new Branch(Id: 3, own.Id, BeganMs: 0, IsRestore: true, [], Absent: [1], [new BranchPoint(Group, default, 0, [])], []);
        _cluster[1].IsStranger = true;

        _cluster[1].Process!.Core.History.Meet(own.Continue(branch, []));

        Await("it keeps its data", () => _cluster[1].IsAbandoned);
    }

    [Fact]
    public void An_emptied_node_takes_the_history_of_the_cluster()
    {
        Begin(seed: 1);
        Stop(1, 2, 3);
        ClusterHistory forced = Force(3, "new");

        _cluster[1].Wipe();
        Start(1);

        AwaitVoters("new", 1, 3);
        Assert.Equal(forced.Id, HistoryOf(1)!.Id);
    }

    [Fact]
    public void A_node_that_has_lost_the_file_of_its_history_does_not_start()
    {
        Begin(seed: 1);
        Stop(1);

        _cluster[1].Disk.Delete(Path.Combine(_cluster[1].DataDirectory, HistoryFile.Name));

        Assert.IsType<NodeIdentityException>(Assert.Throws<SimulationFailure>(() => Start(1)).InnerException);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(5)]
    public void Old_data_is_raised_without_an_absent_node_and_that_one_follows_later(int level)
    {
        BeginWithOldData(level);
        Stop(3);
        Write("missed by one");
        StopAndUpgrade();

        Start(1, 2);
        Await("they have a history", () => HistoryOf(1) is { Branches: [] } && HistoryOf(2) is not null);
        Start(3);

        AwaitVoters("missed by one", 1, 2, 3);
        Await("it has that history", () => HistoryOf(3)?.Id == HistoryOf(1)!.Id);
        Assert.All(_cluster.Machines, machine => Assert.Equal(FeatureLevels.Oldest, machine.Process!.Core.Identity.Level));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    public void A_forced_election_on_old_data_ends_the_history_of_the_absent_nodes(int level)
    {
        BeginWithOldData(level);
        Stop(3);
        Write("abandoned");
        StopAndUpgrade();

        Assert.Single(Force(3, "new").Branches);
        Start(1, 2);

        Await("both stop", () => _cluster[1].IsAbandoned && _cluster[2].IsAbandoned);
        AwaitVoters("new", 3);
    }

    [Fact]
    public void An_upgraded_node_ignores_and_names_its_older_peers_and_they_go_on()
    {
        BeginWithOldData(level: 5);
        Stop(1);
        _cluster[1].FormerVersion = null;

        Start(1);
        Write("without it");

        Await("it names them", () => _cluster[1].Process!.Core.OlderPeers.All is [2, 3]);
        Assert.NotEqual("without it", ValueOn(1));
    }

    private void BeginWithOldData(int level)
    {
        var former = new LevelRange(level, level);
        _cluster = QuietCluster.Start(level, _clock, levels: former);
        Write("held by all");
        _clock.RunUntil(_clock.Now + Timeout);
        _cluster.Levels = FeatureLevels.OfThisBinary;
        _cluster.Machines.ToList().ForEach(machine => machine.FormerVersion = former);
        Assert.Null(HistoryOf(1));
    }

    private void StopAndUpgrade()
    {
        Stop(1, 2);
        _cluster.Machines.ToList().ForEach(machine => machine.FormerVersion = null);
    }

    private ClusterHistory? HistoryOf(int node) => _cluster[node].Process?.Core.History.Own;

    private string? ValueOn(int node) =>
        _cluster[node].Process?.Core.Find(Group)?.Loop.State.Get("key") is { } value ? Encoding.UTF8.GetString(value) : null;

    private ClusterHistory Begin(int seed)
    {
        _cluster = QuietCluster.Start(seed, _clock);
        Write("held by all");
        _clock.RunUntil(_clock.Now + Timeout);
        return HistoryOf(1)!;
    }

    /// <summary>Node 3 is forced to lead and switched off. Nodes 1 and 2 go on.</summary>
    private void ForceByMistake(int seed, string? value)
    {
        Begin(seed);
        Stop(1, 2, 3);
        Force(3, value);
        Stop(3);
        Start(1, 2);
        AwaitVoters("held by all", 1, 2);
    }

    private void Remove(int node)
    {
        foreach (uint group in _cluster.Groups)
        {
            // A leader changes no members before its first entry is committed, or while it hands over.
            _clock.RunUntil(_clock.Now + Timeout);
            _cluster.LeaderOf(group, out int leader);
            _cluster.Do(leader, group, replica => replica.Raft.ProposeConfiguration(ConfigurationChange.Remove(node), out _));
            Await("it is removed", () =>
                _cluster.LeaderOf(group, out _)?.Configuration is { IsJoint: false } now && now.Removed.Contains(node)
            );
        }

        _clock.RunUntil(_clock.Now + Timeout);
    }

    /// <summary>Forces an election, and then writes the value unless it is null.</summary>
    private ClusterHistory Force(int node, string? value)
    {
        _cluster.ForgetHistory();
        Start(node);
        _cluster.Groups.ToList().ForEach(group => _cluster.Do(node, group, replica => replica.Raft.ForceRecovery()));
        if (value is not null)
        {
            Write(value);
        }

        AwaitVoters(value ?? "held by all", node);

        // The monitor compares all replicas, also those that have not heard of this election yet.
        _cluster.HasOneHistory = false;
        return HistoryOf(node)!;
    }

    private void AwaitVoters(string value, params int[] nodes) =>
        Await($"they vote, and have '{value}'", () =>
            nodes.All(node => ValueOn(node) == value && _cluster[node].Process!.Core.Replicas.All(Votes))
        );

    private static bool Votes(Replica replica) => replica.Status is { Role: RaftRole.Leader or RaftRole.Follower, Leader: not 0 };

    private void Await(string what, Func<bool> condition) =>
        Assert.True(_clock.RunUntil(_clock.Now + Timeout, condition), $"Expected: {what}\n{new ConvergenceCheck(_cluster).Describe()}");

    private void Start(params int[] nodes)
    {
        foreach (int node in nodes)
        {
            _cluster[node].KeptDown = false;
            _cluster.Start(_cluster[node]);
        }
    }

    private void Stop(params int[] nodes)
    {
        foreach (int node in nodes)
        {
            _cluster[node].KeptDown = true;
            _cluster.ProcessDied(_cluster[node], "killed");
        }

        _cluster.Network.CloseConnections();
    }

    private void Write(string value) =>
        _cluster.WriteUntilDone(_clock, Group, new WriteBatchBuilder().Command().Put("key"u8, Encoding.UTF8.GetBytes(value)).Build());
}
