using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Core.Tracing;
using Lattice.Simulation.Clients;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Faults;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Tests;

/// <summary>
/// Effects are committed separately from their execution: a leader executes an entry while others still write it, and replicas
/// that differ do not commit.
/// </summary>
public sealed class UncommittedEntryTests
{
    private const long Timeout = 20 * VirtualClock.Second;
    private const uint Group = 1;

    private VirtualClock _clock = new();
    private SimulatedCluster _cluster = null!;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void An_entry_executed_early_and_then_replaced_by_another_leader_has_no_effect(int seed)
    {
        int old = Start(seed);
        int[] others = [.. _cluster.Machines.Select(m => m.Id).Where(id => id != old)];
        Array.ForEach(others, other => Between(old, other, _cluster.Network.Cut));
        Write(old, "lost", _ => { });
        Assert.True(
            _clock.RunUntil(_clock.Now + Timeout, () => ReplicaOf(old).Loop.State.HasExecutedAhead),
            "it does not execute what it proposes"
        );
        Assert.Null(ReplicaOf(old).Loop.State.Get("lost"));

        Assert.True(
            _clock.RunUntil(_clock.Now + Timeout, () => others.Any(id => ReplicaOf(id).Status.Role == RaftRole.Leader)),
            "the others elect nobody"
        );
        WriteUntilDone(others.Single(id => ReplicaOf(id).Status.Role == RaftRole.Leader), "kept");
        Array.ForEach(others, other => Between(old, other, _cluster.Network.Heal));
        Assert.True(
            _clock.RunUntil(_clock.Now + Timeout, () =>
                _cluster.Machines.Select(m => ReplicaOf(m.Id).Status).DistinctBy(s => (s.Applied, s.Digest)).Count() == 1
            ),
            "the replicas do not come to the same state"
        );
        Assert.Equal("kept"u8.ToArray(), ReplicaOf(old).Loop.State.Get("kept"));
        Assert.Null(ReplicaOf(old).Loop.State.Get("lost"));
    }

    // With these seeds the replica learns of the difference before its commit; afterwards it could not repeat the execution.
    /// <summary>
    /// A replica detects its own error only if it learns the leader's digest before it commits the entry. Otherwise the two replicas
    /// wait for
    /// the third one.
    /// </summary>
    [Fact]
    public void A_replica_that_was_wrong_once_detects_it_itself_if_there_is_no_majority()
    {
        int detected = 0;
        for (int seed = 1; seed <= 30; seed++)
        {
            detected += DetectsOwnError(seed) ? 1 : 0;
        }

        Assert.True(detected >= 5, $"only {detected} of 30 replicas detected it");
    }

    private bool DetectsOwnError(int seed)
    {
        _clock = new VirtualClock();
        int leader = Start(seed);
        Machine[] others = [.. _cluster.Machines.Where(m => m.Id != leader)];
        (Machine wrong, Machine lost) = (others[0], others[1]);
        lost.KeptDown = true;
        _cluster.ProcessDied(lost, "killed");
        wrong.Corruption = new Corruption(CorruptionKinds.Command, () => true);
        _cluster.Do(wrong.Id, Group, replica => replica.Faults.Inject(FaultKind.Command, new Random(seed)));
        Write(leader, "key", _ => { });
        bool detected = _clock.RunUntil(_clock.Now + Timeout, () => wrong.Corruption is null);
        Assert.True(_cluster[leader].Process is { Alive: true }, "the right one stops too");
        if (detected)
        {
            lost.KeptDown = false;
            _cluster.Start(lost);
            Assert.True(
                _clock.RunUntil(_clock.Now + Timeout, () =>
                    _cluster.Machines.All(m => m.Process is { Alive: true } p && p.Core.Find(Group)?.Status.Leader == leader)
                ),
                "the group does not go on"
            );
            WriteUntilDone(leader, "later");
        }

        return detected;
    }

    private int Start(int seed)
    {
        _cluster = QuietCluster.Start(seed, _clock);
        int leader = 0;
        Assert.True(_clock.RunUntil(Timeout, () => _cluster.LeaderOf(Group, out leader) is not null));
        _clock.RunUntil(_clock.Now + Timeout);
        Assert.NotNull(_cluster.LeaderOf(Group, out leader));
        return leader;
    }

    private Replica ReplicaOf(int node) => _cluster[node].Process!.Core.Find(Group)!;

    private void WriteUntilDone(int node, string key)
    {
        ReplyStatus? status = null;
        Write(node, key, reply => status = reply.Status);
        Assert.True(_clock.RunUntil(_clock.Now + Timeout, () => status == ReplyStatus.Ok), $"{status}");
    }

    private void Write(int node, string key, Action<Reply> answered)
    {
        byte[] bytes = System.Text.Encoding.UTF8.GetBytes(key);
        _cluster.Call(node, CallKind.Write, Group, new WriteBatchBuilder().Command().Put(bytes, bytes).Build(), answered);
    }

    private static void Between(int one, int other, Action<int, int> change)
    {
        change(one, other);
        change(other, one);
    }
}
