using System.Collections.Concurrent;
using Lattice.TestApplication;
using App = Lattice.TestApplication.TestApplication;

namespace Lattice.EndToEnd.Tests.Applications;

/// <summary>Four writers want each unique code. A grain takes up to three in turn and keeps the last. Each write has an event.</summary>
internal sealed class ClaimLoad(ApplicationProcesses application, int writers) : ApplicationLoad(writers)
{
    // Keys of a writer's grains and of its stream begin here.
    private const long Keys = 1_000_000;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly string[] Indexes = ["code", "count"];

    private readonly ConcurrentDictionary<(int Writer, long Number), bool> _answers = [];
    private Dictionary<long, Claim>? _states;

    /// <summary>
    /// Whether silos stop gracefully. Orleans then moves their activations to another silo, also one whose write has just been rejected.
    /// Its next call fails, and asks to be repeated.
    /// </summary>
    public bool MigratesGrains { get; init; }

    private IClusterClient Client => application.Client;

    private IClaimGrain Reader => Client.GetGrain<IClaimGrain>(0);

    public Task WaitForIndexesAsync() =>
        Assert.AllAsync(Indexes, index =>
            Eventually.HoldsAsync(
                () => Reader.CheckAsync(index),
                status => status.Contains("IsComplete = True", StringComparison.Ordinal),
                Timeout,
                "it is complete"
            )
        );

    /// <summary>Shows that the silos relay their events.</summary>
    public Task WaitForSavedEventsAsync() =>
        Eventually.HoldsAsync(CountSavedEventsAsync, count => count > 0, Timeout, "an event is saved beside its state");

    protected override bool IsExpected(Exception failure) =>
        MigratesGrains && failure.Message.Contains("unsaved changes that were rejected", StringComparison.Ordinal);

    protected override async Task CallAsync(int writer, long number) =>
        _answers[(writer, number)] = await Client
            .GetGrain<IClaimGrain>(KeyOf(writer) + (number / 3))
            .TakeAsync($"{writer / 4}-{number}", number, KeyOf(writer));

    protected override async Task VerifyAsync(int writer, long acknowledged)
    {
        _states ??= await VerifyIndexesAsync();
        long[] stored = [.. _states.Where(state => state.Key / Keys == writer + 1).SelectMany(state => state.Value.Numbers).Order()];
        long[] accepted =
        [
            .. _answers.Where(answer => answer.Key.Writer == writer && answer.Value).Select(answer => answer.Key.Number).Order(),
        ];
        Assert.Equal(accepted, stored.Where(number => number <= acknowledged));

        // Once no event is on its way to a queue, all earlier events arrive before this one.
        await Eventually.HoldsAsync(CountSavedEventsAsync, count => count == 0, Timeout, "the saved events reach their queues");
        long end = acknowledged + 2;
        await Client.GetStreamProvider(App.Streams).GetStream<long>(StreamId.Create(App.Streams, KeyOf(writer))).OnNextAsync(end);
        long[] missing = await Eventually.HoldsAsync(
            () => Client.GetGrain<IOrderGrain>(KeyOf(writer)).MissingAsync(end),
            numbers => !numbers.Contains(end),
            Timeout,
            "the last event arrives"
        );
        Assert.Equal(stored, Enumerable.Range(1, (int)end - 1).Select(number => (long)number).Except(missing));
    }

    private static long KeyOf(int writer) => (writer + 1) * Keys;

    private async Task<int> CountSavedEventsAsync() =>
        await application.Lattice.ScanPrefixAsync($"{App.Service}/streams/outbox/").CountAsync();

    private async Task<Dictionary<long, Claim>> VerifyIndexesAsync()
    {
        Dictionary<long, Claim> states = await Reader.AllAsync(null);
        Assert.Contains(false, _answers.Values);
        Assert.Distinct(states.Values.Select(state => state.Code));
        foreach (string index in Indexes)
        {
            Assert.Equal(states.Keys.Order(), (await Reader.AllAsync(index)).Keys.Order());

            // A second build, which would hide lost entries, would have counted states.
            Assert.Equal(
                $"{new Orleans.IndexStatus(true, 0, null)} {new Orleans.IndexCheck(states.Count, 0, 0, 0)}",
                await Reader.CheckAsync(index)
            );
        }

        return states;
    }
}
