using System.Collections.Concurrent;
using System.Reflection;
using Lattice.Client;
using Lattice.Grains.Requests;
using Orleans.Streams;

namespace Lattice.Orleans.Tests;

[Collection(LatticeCluster.Name)]
[Full(Part.Applications)]
public sealed class OutboxTests(LatticeFixture lattice)
{
    private readonly ConcurrentQueue<string> _received = new();

    [Fact]
    public async Task Each_stored_state_has_its_events_once_and_a_rejected_one_has_none()
    {
        await using OrderApplication shop = await OrderApplication.StartAsync(lattice.Client, silos: 2);
        string[] streams = ["a", "b", "c", "d"];
        await SubscribeAsync(shop, streams);

        await Task.WhenAll(Enumerable.Range(0, 100).Select(ClaimAsync));
        await AwaitEndAsync(shop, streams);

        string[] stored = await shop
            .States.ListAsync<Order>()
            .Where(order => order.State.Code is not null)
            .Select(order => order.State.Note)
            .ToArrayAsync();
        Assert.Equal(50, stored.Length);
        Assert.Equal(stored.Concat(stored).Order(), _received.Where(note => note != "end").Order());

        // Two grains want each code, and each write goes to two streams.
        async Task ClaimAsync(int n)
        {
            var order = new Order { Code = $"{n / 2}", Note = $"{n}" };
            Exception? failure = await Record.ExceptionAsync(() =>
                shop[n].SetAsync(order, streams[n % 4], streams[n % 3 == n % 4 ? 3 : n % 3])
            );

            // On a busy machine, a write can end without a decision. Its state and events then wait for the next one.
            if (failure is not null && failure.InnerException is not UniqueIndexException)
            {
                failure = await Record.ExceptionAsync(async () => await shop[n].SetAsync(await shop[n].GetAsync()));
            }

            Assert.True(failure is null or { InnerException: UniqueIndexException }, $"{failure}");
            await shop[n].SetAsync(await shop[n].GetAsync());
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_write_that_is_repeated_after_a_timeout_publishes_its_event_once(bool wasApplied)
    {
        ILatticeClient client = DispatchProxy.Create<ILatticeClient, TimingOut>();
        (((TimingOut)client).Real, ((TimingOut)client).Applies) = (lattice.Client, wasApplied);
        await using OrderApplication shop = await OrderApplication.StartAsync(client);
        await SubscribeAsync(shop, "a");

        await shop["unlucky"].InsistAsync(new Order { Code = "X", Note = "once" }, "a");

        await AwaitEndAsync(shop, "a");
        Assert.Equal(["once", "end"], _received);
        Assert.Equal("unlucky", await shop.FindAsync("code", "X"));
    }

    [Fact]
    public async Task A_reminder_is_stored_and_started_with_its_state_or_not_at_all()
    {
        await using OrderApplication shop = await OrderApplication.StartAsync(lattice.Client);

        await shop["first"].RemindAsync(new Order { Code = "X" });
        await Assert.ThrowsAsync<OrleansException>(() => shop["second"].RemindAsync(new Order { Code = "X" }));
        await shop["second"].SetAsync(new Order());

        await Eventually.HoldsAsync(shop["first"].GetAsync, order => order.Note == "ship", OrderApplication.Timeout, "the reminder ticks");
        ScannedRecord reminder = Assert.Single(await lattice.Client.ScanPrefixAsync($"{shop.Service}/reminders/").ToListAsync());
        Assert.EndsWith("/ship/order/first", reminder.KeyText, StringComparison.Ordinal);
    }

    private Task SubscribeAsync(OrderApplication shop, params string[] streams) =>
        Assert.AllAsync(streams, stream =>
            shop.Cluster.Client.GetStreamProvider("events")
                .GetStream<string>("orders", stream)
                .SubscribeAsync((note, _) => Task.Run(() => _received.Enqueue(note)))
        );

    private async Task AwaitEndAsync(OrderApplication shop, params string[] streams)
    {
        await shop["end"].SetAsync(new Order { Note = "end" }, streams);
        await Eventually.HoldsAsync(
            () => _received.Count(note => note == "end") == streams.Length,
            OrderApplication.Timeout,
            "all events arrive"
        );
    }

    /// <summary>The first write of the grain 'unlucky' times out.</summary>
#pragma warning disable CA1852 // The proxy derives from it.
    private class TimingOut : DispatchProxy
#pragma warning restore CA1852
    {
        private bool _hasTimedOut;

        public ILatticeClient Real { get; set; } = null!;

        public bool Applies { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            !_hasTimedOut
            && args is [Command command, _]
            && command.Operations.Any(write => write.Key.Span.EndsWith("state/order/order/unlucky"u8))
                ? TimeOutAsync(command)
                : targetMethod!.Invoke(Real, args);

        private async Task<CommandResult> TimeOutAsync(Command command)
        {
            _hasTimedOut = true;
            Assert.True(!Applies || (await Real.ExecuteAsync(command)).Status == CommandStatus.Done);
            throw new LatticeTimeoutException("No answer.");
        }
    }
}
