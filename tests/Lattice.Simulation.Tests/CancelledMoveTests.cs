using Lattice.Core.Catalog;
using Lattice.Core.Commands;
using Lattice.Core.Replication;
using Lattice.Grains.Requests;
using Lattice.Node.Balancing;
using Lattice.Protocol.Requests;
using Lattice.Simulation.Breaks;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Tests;

/// <summary>The leader of group 1 cancels a merge into group 2.</summary>
public sealed class CancelledMoveTests
{
    private const int MovedSlot = 0;

    private readonly VirtualClock _clock = new();

    public static TheoryData<int> Writes => [.. Enumerable.Range(1, 9)];

    [Theory]
    [MemberData(nameof(Writes))]
    public void A_cancellation_that_arrives_late_leaves_the_slots_where_the_catalog_has_them(int afterWrites)
    {
        var late = new LateCancellation();
        SimulatedCluster cluster = QuietCluster.Start(1, _clock, profile => profile with { Shards = 2 }, rule: late);
        _clock.RunUntil(_clock.Now + (10 * VirtualClock.Second));
        cluster.Order(_clock, (catalog, _) => ShardPlan.Merge(catalog, 1, into: 2, id: 1));
        Until(() => late.Held.Count > 0, "the leader cancels the move");
        late.SlotWrites = 0;

        cluster.Do(cluster.LeaderOf(_clock, 1), 1, group => group.TransferLeadership((group.Raft.Leader % 3) + 1));
        Until(() => late.SlotWrites >= afterWrites, "the next leader has begun");
        late.IsHolding = false;
        cluster.Do(cluster.LeaderOf(_clock, 0), 0, group => late.Held.ForEach(batch => group.Write(batch, _ => { })));

        Until(() => cluster.Catalog.LastMove == 1, "the move has ended");
        _clock.RunUntil(_clock.Now + (10 * VirtualClock.Second));
        Assert.All(new uint[] { 1, 2 }, group =>
        {
            SlotTable? table = cluster.LeaderOf(group, out _)!.Slots;
            Assert.Equal(cluster.Catalog.GroupOf(MovedSlot) == group, table?.Owned.Contains(MovedSlot) ?? group == 1);
            Assert.Null(table?.Move);
        });
    }

    [Fact]
    public void A_merge_into_a_group_that_owns_some_of_the_slots_is_cancelled()
    {
        SimulatedCluster cluster = QuietCluster.Start(1, _clock, profile => profile with { Shards = 2 });
        _clock.RunUntil(_clock.Now + (10 * VirtualClock.Second));

        // As after a restore of group 2 from before it gave the slot to group 1.
        var older = new SlotTable { Version = 1, Owned = SlotSet.Of(slot => slot == MovedSlot || cluster.Catalog.GroupOf(slot) == 2) };
        byte[] batch = WriteBatch.EncodeInternal(new Command([], [Operation.Put(default, older.Encode())]));
        cluster.Do(cluster.LeaderOf(_clock, 2), 2, group => group.Write(batch, _ => { }));
        Until(() => cluster.LeaderOf(2, out _)?.Slots is not null, "both groups own the slot");
        cluster.Order(_clock, (catalog, _) => ShardPlan.Merge(catalog, 1, into: 2, id: 1));

        Until(() => cluster.Catalog.LastMove == 1, "the move has ended");
        Assert.Equal(1u, cluster.Catalog.GroupOf(MovedSlot));
        Assert.Equal(older, cluster.LeaderOf(2, out _)!.Slots);
    }

    [Theory]
    [InlineData(1u, 2u)]
    [InlineData(2u, 1u)]
    public void A_merge_with_a_group_that_has_missed_the_end_of_an_earlier_move_is_cancelled(uint former, uint owner)
    {
        SimulatedCluster cluster = QuietCluster.Start(1, _clock, profile => profile with { Shards = 2 });
        _clock.RunUntil(_clock.Now + (10 * VirtualClock.Second));

        // As after a restore of one group from the moment in which it gave a slot to the other.
        int given = Enumerable.Range(0, SlotHash.Slots).First(slot => cluster.Catalog.GroupOf(slot) == owner);
        var giving = new SlotTable
        {
            Version = 1,
            Owned = SlotSet.Of(slot => cluster.Catalog.GroupOf(slot) == former),
            Move = new SlotMove(SlotMoveRole.Source, owner, SlotSet.Of(slot => slot == given)),
        };
        byte[] batch = WriteBatch.EncodeInternal(new Command([], [Operation.Put(default, giving.Encode())]));
        cluster.Do(cluster.LeaderOf(_clock, former), former, group => group.Write(batch, _ => { }));
        Until(() => cluster.LeaderOf(former, out _)?.Slots is not null, "the group gives up the slot");
        cluster.Order(_clock, (catalog, _) => ShardPlan.Merge(catalog, 1, into: 2, id: 1));

        Until(() => cluster.Catalog.LastMove == 1, "the move has ended");
        Assert.Equal(1u, cluster.Catalog.GroupOf(MovedSlot));
        Assert.Equal(giving, cluster.LeaderOf(former, out _)!.Slots);
    }

    [Fact]
    public void A_target_discards_the_copy_of_a_move_that_is_no_longer_ordered()
    {
        SimulatedCluster cluster = QuietCluster.Start(1, _clock, profile => profile with { Shards = 2 });
        _clock.RunUntil(_clock.Now + (10 * VirtualClock.Second));

        // As if a new leader of the source had begun an attempt while the former one cancelled the move.
        var receiving = new SlotTable
        {
            Version = 1,
            Owned = SlotSet.Of(slot => cluster.Catalog.GroupOf(slot) == 2),
            Move = new SlotMove(SlotMoveRole.Target, 1, SlotSet.Of(slot => slot == MovedSlot)),
        };
        byte[] batch = WriteBatch.EncodeInternal(new Command([], [Operation.Put(default, receiving.Encode())]));
        cluster.Do(cluster.LeaderOf(_clock, 2), 2, group => group.Write(batch, _ => { }));
        Until(() => cluster.LeaderOf(2, out _)?.Slots is { Move: not null }, "the target receives the slot");

        Until(() => cluster.LeaderOf(2, out _)?.Slots is { Move: null, HasLeftovers: false }, "the target has discarded the copy");
        Assert.Equal(receiving.Owned, cluster.LeaderOf(2, out _)!.Slots!.Owned);
    }

    private void Until(Func<bool> holds, string what) =>
        Assert.True(_clock.RunUntil(_clock.Now + (30 * VirtualClock.Second), holds), $"Not in time: {what}");

    /// <summary>The first reading of the target's clock is a day ahead, and the writes that drop the order are held back.</summary>
    private sealed class LateCancellation : DeliberateBreak
    {
        private bool _hasReadClock;

        public List<ReadOnlyMemory<byte>> Held { get; } = [];

        public bool IsHolding { get; set; } = true;

        /// <summary>How many commands for slot tables have arrived.</summary>
        public int SlotWrites { get; set; }

        public override ReadOnlyMemory<byte> RewriteWrite(Replica replica, ReadOnlyMemory<byte> batch)
        {
            var command = new ParsedCommand();
            if (!WriteBatchReader.TryReadHeader(batch.Span, out WriteBatchReader reader) || !reader.TryRead(command))
            {
                return batch;
            }

            SlotWrites += reader.IsInternal ? 1 : 0;
            if (command.Operations is not [{ Kind: OperationKind.Put } put])
            {
                return batch;
            }

            if (reader.IsInternal && put.TimeToLiveMs > 0 && !_hasReadClock)
            {
                _hasReadClock = true;
                TimeSpan longer = TimeSpan.FromMilliseconds(put.TimeToLiveMs) + TimeSpan.FromDays(1);
                return WriteBatch.EncodeInternal(new Command([], [Operation.Put(default, batch[put.Value], longer)]));
            }

            if (
                IsHolding
                && _hasReadClock
                && replica.Group == SystemCatalog.Group
                && SystemCatalog.Decode(batch[put.Value].Span) is { NextMove: null } next
                && next.GroupOf(MovedSlot) == 1
            )
            {
                Held.Add(batch);
                return WriteBatch.Encode([new Command([Condition.IsAbsent(batch[put.Key])], [])]);
            }

            return batch;
        }
    }
}
