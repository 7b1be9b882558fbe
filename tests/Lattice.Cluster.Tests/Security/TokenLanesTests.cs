using Lattice.Grains;
using Lattice.Node.Admission;
using Lattice.Protocol.Threading;

namespace Lattice.Cluster.Tests.Security;

public sealed class TokenLanesTests
{
    private const int Batch = 256;

    private readonly TokenLanes _lanes = new(new TurnQueue(new ManualTime()));

    [Fact]
    public void A_token_that_is_alone_never_waits() =>
        Assert.All(Enumerable.Range(0, 100), _ => Assert.True(Send("shop").Began.IsCompleted));

    [Fact]
    public async Task The_backlog_of_a_token_waits_in_order_while_another_token_passes()
    {
        Send("bank").End();
        SentBatch[] flood = [Send("shop"), Send("shop"), Send("shop")];

        Assert.Equal([true, false, false], flood.Select(batch => batch.Began.IsCompleted));
        Assert.True(Send("bank").Began.IsCompleted);

        flood[0].End();
        await flood[1].Began;
        Assert.False(flood[2].Began.IsCompleted);
    }

    [Fact]
    public async Task A_batch_that_has_waited_for_half_of_its_time_is_not_executed()
    {
        Send("bank").End();
        Send("shop");

        SentBatch late = Send("shop", timeoutMs: 2);

        Assert.Same(TokenLanes.Overloaded, await late.Reply);
        Assert.False(late.Began.IsCompleted);
    }

    private SentBatch Send(string token, int timeoutMs = 50_000)
    {
        var began = new TaskCompletionSource();
        var ended = new TaskCompletionSource<ShardReply>();
        var request = new ShardRequest { Payload = default, TimeoutMs = timeoutMs };
        Task<ShardReply> reply = _lanes.RunAsync(token, group: 1, isWrite: true, Batch, request, ExecuteAsync).AsTask();
        return new SentBatch(began.Task, () => ended.SetResult(new ShardReply { Status = ShardStatus.Ok }), reply);

        ValueTask<ShardReply> ExecuteAsync(ShardRequest admitted)
        {
            began.SetResult();
            return new ValueTask<ShardReply>(ended.Task);
        }
    }

    private sealed record SentBatch(Task Began, Action End, Task<ShardReply> Reply);
}
