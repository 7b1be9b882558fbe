using System.Text;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Core.State;
using Lattice.Grains.Requests;
using Lattice.Node.Balancing;
using Lattice.Simulation.Breaks;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Tests;

/// <summary>Slots that move from group 1 to group 2 and back.</summary>
public sealed class SlotMoveTests
{
    private const long Timeout = 30 * VirtualClock.Second;
    private const int MovedSlot = 16_000;

    private readonly VirtualClock _clock = new();
    private readonly OutdatedNode _outdated = new();

    /// <summary>A node that receives nothing of the system group while <see cref="Node"/> is its id.</summary>
    private sealed class OutdatedNode : DeliberateBreak
    {
        public int Node { get; set; }

        public override bool Drops(uint group, Message message) => group == SystemCatalog.Group && message.To == Node;
    }

    /// <summary>Pauses the leader of group 1 when a certain write after <see cref="Arm"/> arrives at its group.</summary>
    private sealed class PauseAtWrite(int number) : DeliberateBreak
    {
        private NodeProcess? _leader;
        private int _writes;

        public void Arm(NodeProcess leader) => _leader = leader;

        public override ReadOnlyMemory<byte> RewriteWrite(ReadOnlyMemory<byte> batch)
        {
            if (_leader is not null && ++_writes == number)
            {
                _leader.Pause();
            }

            return batch;
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_leader_that_was_paused_while_slots_moved_away_and_back_changes_nothing(int write)
    {
        var pause = new PauseAtWrite(write);
        SimulatedCluster cluster = QuietCluster.Start(1, _clock, profile => profile with { Shards = 2 }, rule: pause);
        _clock.RunUntil(_clock.Now + (10 * VirtualClock.Second));
        NodeProcess leader = cluster[cluster.LeaderOf(_clock, 1)].Process!;
        cluster.Order(_clock, (catalog, _) => ShardPlan.Merge(catalog, 1, into: 2, id: 1));
        pause.Arm(leader);
        Until(() => cluster.Catalog.LastMove == 1, "the slots have moved");
        cluster.Order(_clock, (catalog, _) => ShardPlan.Merge(catalog, 2, into: 1, id: 2));
        Until(() => cluster.Catalog.LastMove == 2 && cluster.LeaderOf(2, out _)?.Slots?.HasLeftovers == false, "the slots are back");
        Assert.True(leader.Paused);
        ulong version = cluster.LeaderOf(2, out _)!.Slots!.Version;

        _clock.After(0, leader.Resume);
        _clock.RunUntil(_clock.Now + (10 * VirtualClock.Second));

        Assert.Equal(version, cluster.LeaderOf(2, out _)!.Slots!.Version);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_leader_with_an_outdated_catalog_does_not_repeat_a_completed_move(int seed)
    {
        SimulatedCluster cluster = QuietCluster.Start(seed, _clock, profile => profile with { Nodes = 5 }, rule: _outdated);
        Until(() => cluster.Catalog.IsBootstrapped && cluster.Machines.All(m => m.Process!.Core.Level >= 3), "the cluster is ready");
        cluster.Order(_clock, (catalog, members) => ShardPlan.Split(catalog, 1, at: null, members, id: 1));

        // It leads neither group yet, nor the system group.
        int[] leaders = [.. Enumerable.Range(0, 3).Select(group => LeaderDistribution.Of((uint)group, [1, 2, 3, 4, 5]))];
        int node = cluster.Machines.First(m => !leaders.Contains(m.Id) && m.Id != cluster.LeaderOf(_clock, 0)).Id;
        Until(() => cluster[node].Process!.Core.Catalog.NextMove is not null, "the node knows the order");
        _outdated.Node = node;
        Until(() => cluster.Catalog.LastMove == 1, "the slots have moved");
        cluster.Order(_clock, (catalog, _) => ShardPlan.Merge(catalog, 2, into: 1, id: 2));
        Until(() => cluster.Catalog.LastMove == 2, "the slots are back");
        Assert.NotNull(cluster[node].Process!.Core.Catalog.NextMove);

        cluster.Do(cluster.LeaderOf(_clock, 1), 1, group => group.TransferLeadership(node));
        Until(() => cluster.LeaderOf(1, out int leader) is not null && leader == node, "the node leads the group");
        _clock.RunUntil(_clock.Now + (2 * VirtualClock.Second));

        _outdated.Node = 0;
        _clock.RunUntil(_clock.Now + (5 * VirtualClock.Second));
        Assert.Equal(1U, cluster.Catalog.GroupOf(MovedSlot));
        ReplicaStatus owner = cluster.LeaderOf(1, out _)!;
        Assert.True(owner.Slots!.Owned.Contains(MovedSlot));
    }

    [Fact]
    public void The_former_owner_does_not_remember_changes_after_a_move()
    {
        SimulatedCluster cluster = QuietCluster.Start(1, _clock, rule: _outdated);
        Until(() => cluster.Catalog.IsBootstrapped && cluster.Machines.All(m => m.Process!.Core.Level >= 3), "the cluster is ready");
        cluster.Order(_clock, (catalog, members) => ShardPlan.Split(catalog, 1, at: null, members, id: 1));
        Until(() => cluster.Catalog.LastMove == 1, "the slots have moved");
        _clock.RunUntil(_clock.Now + VirtualClock.Second);

        bool? remembers = null;
        cluster.Do(cluster.LeaderOf(_clock, 1), 1, group => remembers = group.State.Journal is not null);
        Until(() => remembers is not null, "the leader answers");
        Assert.False(remembers);
    }

    [Theory]
    [InlineData("lost", false)]
    [InlineData("changed", false)]
    [InlineData("added", false)]
    [InlineData("lost", true)]
    [InlineData("changed", true)]
    public void A_damaged_copy_ends_the_attempt_and_the_next_one_moves_the_slots(string damage, bool isLastChange)
    {
        string name = Enumerable.Range(0, 100).Select(i => $"{{{i}}}").First(k => SlotHash.SlotOf(Encoding.UTF8.GetBytes(k)) > 9000);
        byte[] key = Encoding.UTF8.GetBytes(name);
        byte[] other = [.. key, 1];
        SimulatedCluster cluster = null!;
        bool isBroken = true;
        var rule = new DamageCopy(sent =>
            !isBroken || (isLastChange && cluster.LeaderOf(1, out _)!.Slots?.Move is null) ? [sent]
            : damage == "lost" ? []
            : damage == "changed" ? [Operation.ImportRecord(key, "wrong"u8.ToArray(), sent.Revision, 0)]
            : [sent, Operation.ImportRecord(other, sent.Value, 1, 0)]
        );
        cluster = QuietCluster.Start(1, _clock, rule: rule);
        Until(() => cluster.Catalog.IsBootstrapped && cluster.Machines.All(m => m.Process!.Core.Level >= 3), "the cluster is ready");
        cluster.WriteUntilDone(_clock, 1, SystemRecordBatch.Write(key, "first"u8.ToArray()));
        cluster.Order(_clock, (catalog, members) => ShardPlan.Split(catalog, 1, at: null, members, id: 1));
        Until(() => StateOf(1).Journal is { Next: null }, "the record was read for the copy");
        cluster.Do(cluster.LeaderOf(_clock, 1), 1, group => group.Write(SystemRecordBatch.Write(key, "last"u8.ToArray()), _ => { }));

        // The simulator throws what a node logs.
        var logged = Assert.Throws<SimulationFailure>(() => Until(() => cluster.Catalog.LastMove == 1, "the attempt has ended"));

        Assert.Contains("do not have the digest of the source's records", logged.Message, StringComparison.Ordinal);
        Assert.True(StateOf(1).Slots.Owns(MovedSlot));
        Assert.False(StateOf(2).Slots.Owns(MovedSlot));
        isBroken = false;
        cluster.Do(cluster.LeaderOf(_clock, 1), 1, group => group.TransferLeadership((group.Raft.Leader % 3) + 1));
        Until(() => cluster.Catalog.LastMove == 1, "the slots have moved");
        Assert.Equal("last"u8.ToArray(), StateOf(2).Get(key));
        Assert.Null(StateOf(2).Get(other));

        StateMachine StateOf(uint group) => cluster[cluster.LeaderOf(_clock, group)].Process!.Core.Find(group)!.Loop.State;
    }

    [Theory]
    [InlineData(600, 2400, 1)]
    [InlineData(16, 128, 40_000)]
    [InlineData(32, 32, 60_000)]
    public void Slots_move_although_clients_change_them_faster_than_they_are_copied(int writesAtOnce, int keys, int valueBytes)
    {
        string tag = Enumerable.Range(0, 100).Select(i => $"{{{i}}}").First(k => SlotHash.SlotOf(Encoding.UTF8.GetBytes(k)) > 9000);
        SimulatedCluster cluster = QuietCluster.Start(1, _clock);
        Until(() => cluster.Catalog.IsBootstrapped && cluster.Machines.All(m => m.Process!.Core.Level >= 3), "the cluster is ready");
        byte[] value = new byte[valueBytes];
        (int written, long longest, bool isRejected) = (0, 0, false);
        cluster.Order(_clock, (catalog, members) => ShardPlan.Split(catalog, 1, at: null, members, id: 1));
        Until(() => cluster.LeaderOf(2, out _) is not null, "the new group has a leader");

        cluster.Do(cluster.LeaderOf(_clock, 1), 1, Write);
        Assert.True(_clock.RunUntil(_clock.Now + (5 * VirtualClock.Second), () => isRejected), $"No switch after {written} writes.");
        Until(() => cluster.Catalog.LastMove == 1, "the slots have moved");

        Assert.InRange(written, 2 * writesAtOnce, int.MaxValue);
        Assert.InRange(longest, 0, VirtualClock.Second / 5);
        StateMachine target = cluster[cluster.LeaderOf(_clock, 2)].Process!.Core.Find(2)!.Loop.State;
        Assert.All(Enumerable.Range(0, written), i => Assert.NotNull(target.Get(Key(i))));

        byte[] Key(int number) => Encoding.UTF8.GetBytes($"{tag}{number % keys}");

        void Write(ReplicaLoop group)
        {
            long began = _clock.Now;
            Command[] puts = [.. Enumerable.Range(written, writesAtOnce).Select(i => new Command([], [Operation.Put(Key(i), value)]))];
            group.Write(WriteBatch.Encode(puts), outcome =>
            {
                longest = Math.Max(longest, _clock.Now - began);
                isRejected = WriteBatch.DecodeResults(outcome.Result)[0].Reason == RefusalReason.WrongGroup;
                if (!isRejected)
                {
                    written += writesAtOnce;
                    _clock.After(0, () => cluster.Do(group.Node, 1, Write));
                }
            });
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void Without_clients_several_pages_share_an_entry_also_when_a_leader_dies(uint groupOfKilled)
    {
        const int Records = 8000;
        string tag = Enumerable.Range(0, 100).Select(i => $"{{{i}}}").First(k => SlotHash.SlotOf(Encoding.UTF8.GetBytes(k)) > 9000);
        byte[][] keys = [.. Enumerable.Range(0, Records).Select(number => Encoding.UTF8.GetBytes($"{tag}{number:0000}"))];
        SimulatedCluster cluster = QuietCluster.Start(1, _clock);
        Until(() => cluster.Catalog.IsBootstrapped && cluster.Machines.All(m => m.Process!.Core.Level >= 3), "the cluster is ready");
        foreach (byte[][] chunk in keys.Chunk(100))
        {
            cluster.WriteUntilDone(_clock, 1, WriteBatch.Encode([new Command([], [.. chunk.Select(key => Operation.Put(key, key))])]));
        }

        cluster.Order(_clock, (catalog, members) => ShardPlan.Split(catalog, 1, at: null, members, id: 1));

        Until(() => cluster.LeaderOf(2, out _)?.Slots?.Version > 12, "several pages have arrived at once");
        Assert.InRange(cluster.LeaderOf(2, out _)!.Applied.Index, 0UL, cluster.LeaderOf(2, out _)!.Slots!.Version);
        cluster.ProcessDied(cluster[cluster.LeaderOf(_clock, groupOfKilled)], "killed");

        Until(() => cluster.Catalog.LastMove == 1 && cluster.LeaderOf(1, out _)?.Slots is { HasLeftovers: false }, "the slots have moved");
        Assert.All(keys, key => Assert.Equal(key, StateOf(2).Get(key)));
        Assert.All(keys, key => Assert.Null(StateOf(1).Get(key)));

        StateMachine StateOf(uint group) => cluster[cluster.LeaderOf(_clock, group)].Process!.Core.Find(group)!.Loop.State;
    }

    [Fact]
    public void A_restarted_leader_does_not_rewrite_the_slot_table_for_leftovers_that_are_gone()
    {
        SimulatedCluster cluster = QuietCluster.Start(1, _clock, p => p with { Shards = 2, CheckpointInterval = 100_000 * Timeout });
        _clock.RunUntil(_clock.Now + (10 * VirtualClock.Second));
        cluster.Order(_clock, (catalog, _) => ShardPlan.Merge(catalog, 1, into: 2, id: 1));
        Until(() => cluster.Machines.All(m => m.Process!.Core.Find(1)!.Status.Slots is { HasLeftovers: true }), "the slots have moved");
        cluster.Machines.ToList().ForEach(machine => machine.Process!.Core.Checkpoints.Flush());
        Until(() => cluster.LeaderOf(1, out _)?.Slots is { HasLeftovers: false }, "the leftovers are deleted");
        ulong version = cluster.LeaderOf(1, out _)!.Slots!.Version;

        // With slow disks, the new leader has a tick before it has applied the rest of its log.
        foreach (Machine machine in cluster.Machines)
        {
            machine.SyncTime = 100 * VirtualClock.Millisecond;
            cluster.ProcessDied(machine, "killed");
        }

        Until(() => cluster.LeaderOf(1, out _)?.Slots is { HasLeftovers: true }, "a leader has the former table");
        _clock.RunUntil(_clock.Now + Timeout);

        Assert.Equal(version, cluster.LeaderOf(1, out _)!.Slots!.Version);
    }

    private void Until(Func<bool> holds, string what) => Assert.True(_clock.RunUntil(_clock.Now + Timeout, holds), $"Not in time: {what}");
}
