using Lattice.Core.Replication;
using Lattice.Core.State;

namespace Lattice.Core.Tests.Replication;

/// <summary>Limits that the groups of a node share.</summary>
public sealed class NodeLimitTests
{
    [Fact]
    public void Waiting_writes_stay_within_one_budget_of_which_a_stuck_group_takes_half()
    {
        var budget = new ByteBudget(100_000);
        ReplicaInbox[] groups = [.. Enumerable.Range(0, 20).Select(_ => new ReplicaInbox(new ReplicaSettings(), budget))];

        int[] accepted = [.. groups.Select(Fill)];

        Assert.Equal((50, 100), (accepted[0], accepted.Sum()));
        groups[0].WriteDone(1000);
        Assert.Equal(1, Fill(groups[^1]));

        static int Fill(ReplicaInbox group) =>
            Enumerable.Range(0, 200).Count(_ => group.TryPutWrite(new byte[1000], _ => { }, caller: null));
    }

    [Fact]
    public void The_record_cache_stays_within_its_bytes()
    {
        var cache = new RecordCache(capacity: 10_000, maxBytes: 1_000_000);
        for (int i = 0; i < 30_000; i++)
        {
            byte[] key = BitConverter.GetBytes(i / 2);
            cache.Set(1, key, new byte[10_000]);
            cache.TryGet(1, key, out _);
        }

        Assert.InRange(cache.Count, 50, 100);
    }

    [Fact]
    public void A_peer_gets_two_large_copies_at_a_time_and_does_not_hold_up_another()
    {
        var limit = new CopyLimit();
        Assert.Equal([true, true, false, true], [limit.TryBegin(2, 1), limit.TryBegin(2, 2), limit.TryBegin(2, 3), limit.TryBegin(3, 3)]);

        limit.End(2, 1);

        Assert.True(limit.TryBegin(2, 3));
    }
}
