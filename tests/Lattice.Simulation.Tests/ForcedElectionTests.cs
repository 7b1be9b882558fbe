using System.Text;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Core.Upgrade;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Tests;

/// <summary>
/// An operator forces an election for the one node that is left, and the two others return later. They are a majority of the former
/// voters, and have a history that the group has left. The group keeps every write that it has acknowledged since the election.
/// </summary>
/// <remarks>These are the rules of the feature levels without histories. <see cref="HistoryTests"/> has those of the others.</remarks>
public sealed class ForcedElectionTests
{
    private const long Timeout = 60 * VirtualClock.Second;
    private const uint Group = 1;

    private readonly VirtualClock _clock = new();
    private SimulatedCluster _cluster = null!;
    private Machine _forced = null!;
    private Machine[] _absent = [];

    [Theory]
    [InlineData(1, 0, 1)]
    [InlineData(2, 0, 2)]
    [InlineData(3, 5, 1)]
    [InlineData(4, 5, 2)]
    [InlineData(5, 0, 1)]
    [InlineData(6, 0, 2)]
    [InlineData(7, 5, 1)]
    [InlineData(8, 5, 2)]
    public void Returning_nodes_neither_depose_nor_stop_the_forced_leader(int seed, int electionsWithoutIt, int returning)
    {
        LoseTheMajority(seed, electionsWithoutIt);
        LogPosition acknowledged = ForceAndWrite(_forced);

        Array.ForEach(_absent[..returning], Return);

        AssertAllGet(acknowledged, [_forced, .. _absent[..returning]]);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Nodes_that_have_heard_of_the_forced_election_elect_no_leader_without_its_entries(int seed)
    {
        LoseTheMajority(seed, elections: 0);
        LogPosition acknowledged = ForceAndWrite(_forced);

        // They hear the leader, which cannot hear them, and so sends no entry that would stop them.
        Array.ForEach(_absent, machine => _cluster.Network.Cut(machine.Id, _forced.Id));
        Array.ForEach(_absent, Return);
        Await("they enter the leader's term", () => _absent.All(machine => StatusOf(machine)?.Term == acknowledged.Term));
        Stop(_forced);

        Assert.False(_clock.RunUntil(_clock.Now + Timeout, () => _cluster.LeaderOf(Group, out _) is not null), "they have a leader");
        Assert.All(_absent, machine => Assert.True(machine.IsStranger));
        Assert.Contains(_absent, machine => StatusOf(machine)!.SilentMembers.Contains(_forced.Id));

        _cluster.Network.HealAll();
        Start(_forced);
        AssertAllGet(acknowledged, [_forced, .. _absent]);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(16)]
    public void The_later_of_two_forced_elections_wins(int seed)
    {
        LoseTheMajority(seed, elections: 0);
        ForceAndWrite(_forced);
        for (int restart = 0; restart < 3; restart++)
        {
            Stop(_forced);
            Start(_forced);
            Write("after a restart");
        }

        Stop(_forced);
        Machine second = _absent[0];
        LogPosition acknowledged = ForceAndWrite(second);

        Return(_forced);

        // The system group may make the node its second voter, before the data group stops it and the operator empties it.
        _clock.RunUntil(_clock.Now + (Timeout / 4));
        if (_cluster.LeaderOf(SystemCatalog.Group, out _) is null)
        {
            Assert.False(_forced.IsStranger);
            _cluster.Do(second.Id, SystemCatalog.Group, replica => replica.Raft.ForceRecovery());
        }

        AssertAllGet(acknowledged, [second, _forced]);
    }

    private static ReplicaStatus? StatusOf(Machine machine) => machine.Process?.Core.Find(Group)?.Status;

    /// <summary>Two nodes write and change their leader without the third. Then they are lost too.</summary>
    private void LoseTheMajority(int seed, int elections)
    {
        _cluster = QuietCluster.Start(seed, _clock, levels: new LevelRange(FeatureLevels.Oldest, FeatureLevels.Histories - 1));
        Write("held by all");
        _clock.RunUntil(_clock.Now + Timeout);
        int leader = _cluster.LeaderOf(_clock, Group);
        _forced = _cluster.Machines.First(machine => machine.Id != leader);
        _absent = [.. _cluster.Machines.Where(machine => machine != _forced)];
        Stop(_forced);
        for (int i = 0; i < elections; i++)
        {
            Machine leading = _cluster[_cluster.LeaderOf(_clock, Group)];
            Stop(leading);
            Start(leading);
            Write("after an election");
        }

        Write("held by the others");
        Await("both have applied it", () => _absent.All(machine => StatusOf(machine)!.Applied.Index == StatusOf(machine)!.LastIndex));
        _clock.RunUntil(_clock.Now + Timeout);
        Array.ForEach(_absent, Stop);
    }

    /// <returns>The entry of the last write.</returns>
    private LogPosition ForceAndWrite(Machine machine)
    {
        // A heartbeat of a lost leader that is still on its way would rightly cancel the forced election.
        _clock.RunUntil(_clock.Now + VirtualClock.Second);
        _cluster.Monitor.Reset();
        Start(machine);
        foreach (uint group in _cluster.Groups)
        {
            _cluster.Do(machine.Id, group, replica => replica.Raft.ForceRecovery());
        }

        Await("it leads all groups", () => _cluster.Groups.All(group => _cluster.LeaderOf(group, out _) is not null));
        for (int i = 0; i < 20; i++)
        {
            Write($"after the forced election, {i}");
        }

        return StatusOf(machine)!.Applied;
    }

    /// <summary>The simulator empties a stranger that stops because of its history. It fails the test if another node stops.</summary>
    private void Return(Machine machine)
    {
        machine.IsStranger = true;
        Start(machine);
    }

    private void AssertAllGet(LogPosition acknowledged, Machine[] machines)
    {
        Await("all vote with the entries of the forced leader", () =>
            machines.All(machine =>
                StatusOf(machine) is { Role: RaftRole.Leader or RaftRole.Follower } status
                && status.Applied.Index > acknowledged.Index
                && status.Applied.Term >= acknowledged.Term
            )
        );

        Write("with all nodes");
    }

    private void Await(string what, Func<bool> condition)
    {
        bool holds = _clock.RunUntil(_clock.Now + Timeout, condition);
        Assert.True(holds, $"Expected: {what}\n{new ConvergenceCheck(_cluster).Describe()}");
    }

    private void Start(Machine machine)
    {
        machine.KeptDown = false;
        _cluster.Start(machine);
    }

    private void Stop(Machine machine)
    {
        machine.KeptDown = true;
        _cluster.ProcessDied(machine, "killed");
    }

    private void Write(string value) =>
        _cluster.WriteUntilDone(_clock, Group, new WriteBatchBuilder().Command().Put("key"u8, Encoding.UTF8.GetBytes(value)).Build());
}
