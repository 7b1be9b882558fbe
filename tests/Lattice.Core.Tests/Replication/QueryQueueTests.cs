using Lattice.Core.Replication;
using Lattice.Core.Tests.State;

namespace Lattice.Core.Tests.Replication;

public sealed class QueryQueueTests
{
    [Fact]
    public void Many_reads_are_answered_over_several_turns()
    {
        using var state = new StateFixture();
        var settings = new ReplicaSettings();
        var queue = new QueryQueue(settings, new ReplicaInbox(settings), new SteppingTime(TimeSpan.FromMilliseconds(1)));
        const int reads = 50;
        int answered = 0;
        for (int i = 0; i < reads; i++)
        {
            queue.AddLocal(new QueryBatchBuilder().Get("key"u8).Build(), outcome => answered += outcome.Kind == OutcomeKind.Done ? 1 : 0);
        }

        while (queue.HasReady)
        {
            int before = answered;
            queue.BeginTurn();
            queue.Answer(state.Machine, leader: 1);
            queue.Answer(state.Machine, leader: 1);
            Assert.InRange(answered - before, 1, 10);
        }

        Assert.Equal(reads, answered);
    }
}
