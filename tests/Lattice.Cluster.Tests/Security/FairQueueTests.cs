using Lattice.Grains;
using Lattice.Node.Admission;

namespace Lattice.Cluster.Tests.Security;

public sealed class FairQueueTests
{
    private const int Batch = 256;

    private readonly FairQueue _queue = new(new ManualTime());

    [Fact]
    public void A_token_that_is_alone_never_waits() => Assert.All(Enumerable.Range(0, 100), _ => Assert.True(Enter("shop").IsCompleted));

    [Fact]
    public async Task The_backlog_of_a_token_waits_in_order_while_another_token_passes()
    {
        (await Enter("bank")).Dispose();
        Task<FairQueue.Turn>[] flood = [Enter("shop"), Enter("shop"), Enter("shop")];

        Assert.Equal([true, false, false], flood.Select(turn => turn.IsCompleted));
        Assert.True(Enter("bank").IsCompleted);
        (await flood[0]).Dispose();
        Assert.NotNull((await flood[1]).Request);
        Assert.False(flood[2].IsCompleted);
    }

    [Fact]
    public async Task A_batch_that_has_waited_for_half_of_its_time_is_not_executed()
    {
        (await Enter("bank")).Dispose();
        using FairQueue.Turn running = await Enter("shop");

        Assert.Null((await Enter("shop", timeoutMs: 2)).Request);
    }

    private Task<FairQueue.Turn> Enter(string token, int timeoutMs = 50_000) =>
        _queue.EnterAsync(token, group: 1, isWrite: true, Batch, new ShardRequest { Payload = default, TimeoutMs = timeoutMs }).AsTask();
}
