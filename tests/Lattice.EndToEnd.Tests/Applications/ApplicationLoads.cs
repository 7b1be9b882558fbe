using Lattice.TestApplication;
using App = Lattice.TestApplication.TestApplication;

namespace Lattice.EndToEnd.Tests.Applications;

/// <summary>Each writer appends numbers to the persistent state of a grain.</summary>
internal sealed class LedgerLoad(IGrainFactory grains, int writers) : ApplicationLoad(writers)
{
    protected override Task CallAsync(int writer, long number) => grains.GetGrain<ILedgerGrain>(writer).AppendAsync(number);

    protected override async Task VerifyAsync(int writer, long acknowledged) =>
        Assert.InRange(await grains.GetGrain<ILedgerGrain>(writer).LastAsync(), acknowledged, acknowledged + 1);
}

/// <summary>Each writer moves units from one account to another, in transactions.</summary>
internal sealed class TransactionLoad(IGrainFactory grains, int writers) : ApplicationLoad(writers)
{
    protected override Task CallAsync(int writer, long number) => grains.GetGrain<IAccountGrain>(2 * writer).MoveAsync((2 * writer) + 1);

    protected override async Task VerifyAsync(int writer, long acknowledged)
    {
        (long sent, _) = await grains.GetGrain<IAccountGrain>(2 * writer).UnitsAsync();
        (_, long received) = await grains.GetGrain<IAccountGrain>((2 * writer) + 1).UnitsAsync();
        Assert.Equal((writer, sent), (writer, received));

        Assert.InRange(acknowledged, 0, sent);
    }
}

/// <summary>Each writer publishes numbers to a stream, which a grain consumes.</summary>
internal sealed class StreamLoad(IClusterClient client, int writers) : ApplicationLoad(writers)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    protected override Task CallAsync(int writer, long number) =>
        client.GetStreamProvider(App.Streams).GetStream<long>(StreamId.Create(App.Streams, writer)).OnNextAsync(number);

    protected override Task VerifyAsync(int writer, long acknowledged)
    {
        Eventually.Holds(
            () => client.GetGrain<IOrderGrain>(writer).MissingAsync(acknowledged).Result,
            missing => missing.Length == 0,
            Timeout,
            () => $"Grain {writer} has not received all of {acknowledged} events."
        );
        return Task.CompletedTask;
    }
}
