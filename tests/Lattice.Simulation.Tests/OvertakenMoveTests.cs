using Lattice.Core.Commands;
using Lattice.Core.Replication;
using Lattice.Grains.Requests;
using Lattice.Node.Balancing;
using Lattice.Simulation.Breaks;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Tests;

/// <summary>A leader of group 1 begins a merge into group 2, and is cut off. The next leader moves the slots meanwhile.</summary>
public sealed class OvertakenMoveTests
{
    private const int MovedSlot = 0;

    private readonly VirtualClock _clock = new();

    [Fact]
    public void A_former_leader_does_not_end_a_move_that_its_source_has_not_completed()
    {
        var late = new LateCompletion();
        SimulatedCluster cluster = QuietCluster.Start(1, _clock, profile => profile with { Shards = 2 }, rule: late);
        _clock.RunUntil(_clock.Now + (10 * VirtualClock.Second));
        int former = cluster.LeaderOf(_clock, 1);
        late.IsTargetRead = false;
        cluster.Order(_clock, (catalog, _) => ShardPlan.Merge(catalog, 1, into: 2, id: 1));
        Until(() => late.IsTargetRead, "the leader has read its own table, and asks for that of the target");

        foreach (Machine other in cluster.Machines.Where(machine => machine.Id != former))
        {
            cluster.Network.Cut(former, other.Id);
            cluster.Network.Cut(other.Id, former);
        }

        Until(() => cluster.LeaderOf(2, out _)?.Slots?.Owned.Contains(MovedSlot) == true, "the next leader has moved the slots");

        // It leads the source again while its question to the target is still without an answer.
        int third = cluster.Machines.First(machine => machine.Id != former && machine.Id != cluster.LeaderOf(_clock, 2)).Id;
        cluster.Network.Heal(former, third);
        cluster.Network.Heal(third, former);
        HandOverSource(cluster, third);
        HandOverSource(cluster, former);
        cluster.Network.HealAll();
        _clock.RunUntil(_clock.Now + (20 * VirtualClock.Second));
        late.IsHolding = false;

        Until(() => cluster.Catalog.LastMove == 1, "the move has ended");
        Until(() => cluster.LeaderOf(1, out _)?.Slots is { Move: null }, "the source has completed the move");
        Assert.Equal(2u, cluster.Catalog.GroupOf(MovedSlot));
    }

    private void HandOverSource(SimulatedCluster cluster, int node)
    {
        cluster.Do(cluster.LeaderOf(_clock, 1), 1, group => group.TransferLeadership(node));
        Until(() => cluster.LeaderOf(_clock, 1) == node, $"node {node} leads the source");
    }

    private void Until(Func<bool> holds, string what) =>
        Assert.True(_clock.RunUntil(_clock.Now + (30 * VirtualClock.Second), holds), $"Not in time: {what}");

    /// <summary>The write with which the source completes the move fails.</summary>
    private sealed class LateCompletion : DeliberateBreak
    {
        public bool IsHolding { get; set; } = true;

        public bool IsTargetRead { get; set; }

        public override ReadOnlyMemory<byte> RewriteWrite(Replica replica, ReadOnlyMemory<byte> batch)
        {
            var command = new ParsedCommand();
            if (!WriteBatchReader.TryReadHeader(batch.Span, out WriteBatchReader reader) || !reader.IsInternal || !reader.TryRead(command))
            {
                return batch;
            }

            IsTargetRead |= replica.Group == 2;
            return IsHolding && replica.Group == 1 && SlotTable.WrittenBy(command, batch.Span) is { Move: null, HasLeftovers: true }
                ? WriteBatch.EncodeInternal(new Command([Condition.IsAbsent(default)], []))
                : batch;
        }
    }
}
