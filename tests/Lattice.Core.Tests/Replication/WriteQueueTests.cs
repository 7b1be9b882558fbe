using Lattice.Core.Commands;
using Lattice.Core.Replication;
using Lattice.Core.Tests.Consensus.Cluster;
using Lattice.Core.Wire;

namespace Lattice.Core.Tests.Replication;

public sealed class WriteQueueTests
{
    [Theory]
    [InlineData(65_536, 1)]
    [InlineData(65_537, 0)]
    public void A_batch_with_too_many_commands_for_one_reply_is_refused_before_the_log(int commands, int expectedWaiting)
    {
        var settings = new ReplicaSettings();
        var queue = new WriteQueue(settings, new StateLimits(), new ReplicaInbox(settings), TimeProvider.System, timings: null);
        var batch = new WriteBatchBuilder();
        for (int i = 0; i < commands; i++)
        {
            batch.Command();
        }

        OutcomeKind? answer = null;
        queue.Add(batch.Build(), outcome => answer = outcome.Kind, caller: null);
        Assert.Equal(expectedWaiting, queue.WaitingCount);
        Assert.Equal(expectedWaiting == 1 ? null : (OutcomeKind?)OutcomeKind.Malformed, answer);
    }

    [Fact]
    public void The_reads_of_an_entry_are_limited_by_the_memory_for_their_results()
    {
        var settings = new ReplicaSettings();
        var limits = new StateLimits();
        var queue = new WriteQueue(settings, limits, new ReplicaInbox(settings), TimeProvider.System, timings: null);
        var reads = new WriteBatchBuilder();
        for (int i = 0; i < limits.MaxResultBytes / limits.MaxValueBytes; i++)
        {
            reads.Command().Get([(byte)i]);
        }

        for (int i = 0; i < settings.BatchSize - 1; i++)
        {
            queue.Add(reads.Build(), _ => { }, caller: null);
        }

        TestReplica leader = TestReplica.StartVoter(1);
        leader.Raft.Campaign();
        leader.ExecuteAll();
        var batches = new List<int>();
        leader.OnApplied = entry => batches.Add(EntryPayload.Decode(entry.Data).Batches.Count);

        Assert.Equal(0, queue.Propose(leader.Raft, timeMs: 1, level: 1, silentSince: 0));
        leader.ExecuteAll();

        Assert.Equal(7, batches.Max());
    }
}
