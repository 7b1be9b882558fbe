using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Lattice.Client;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Streams;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests;

/// <summary>Listeners see the whole process, so no other test runs meanwhile.</summary>
[CollectionDefinition(nameof(TraceTests), DisableParallelization = true)]
public sealed class TracedProcess;

[Collection(nameof(TraceTests))]
[Full(Part.Applications)]
public sealed class TraceTests(LatticeFixture lattice) : IClassFixture<LatticeFixture>
{
    private readonly ConcurrentQueue<string> _spans = [];
    private int _operations;

    [Fact]
    public async Task An_idle_silo_makes_no_spans_and_a_grain_call_without_a_trace_makes_them()
    {
        using ActivityListener tracing = ListenToSpans();
        using MeterListener counting = CountOperations();
        await using TestCluster application = await TestSilos.StartAsync(lattice.Client, LatticeFixture.NewService(), AddAllProviders);
        await using LatticeLock held = await lattice.Client.LockAsync("renewed", new() { TimeToLive = TimeSpan.FromSeconds(1) });
        await using IAsyncEnumerator<Change> watch = lattice.Client.WatchAsync(KeyRange.Prefix("watched")).GetAsyncEnumerator();
        Task<bool> change = watch.MoveNextAsync().AsTask();

        // The first round lets the spans of the calls above end.
        await WaitForBackgroundWorkAsync();
        _spans.Clear();
        await WaitForBackgroundWorkAsync();
        Assert.Empty(_spans);

        await application.Client.GetGrain<ILedgerGrain>("ada").AddAsync(new Cart());
        Assert.Contains("get test", _spans);
        Assert.Contains("transaction test", _spans);
        Assert.Contains("lattice.write", _spans);

        _spans.Clear();
        using (new Activity("request") { ActivityTraceFlags = ActivityTraceFlags.Recorded }.Start())
        {
            IStreamProvider streams = application.GetSiloServiceProvider().GetRequiredKeyedService<IStreamProvider>("events");
            await streams.GetStream<int>("traced", "1").OnNextAsync(1);
        }

        Assert.Contains("transaction test", _spans);
        await lattice.Client.PutAsync("watched", "1");
        Assert.True(await change);
    }

    private static void AddAllProviders(ISiloBuilder silo) =>
        silo.AddLatticeGrainStorage("orders", OrderApplication.Indexed)
            .AddLatticeLogConsistencyProvider("ledgers")
            .UseLatticeReminderService()
            .AddLatticeGrainDirectory("durable")
            .AddLatticeGrainStorage("PubSubStore")
            .AddLatticeStreams("events")
            .Configure<ReminderOptions>(o => o.RefreshReminderListPeriod = TimeSpan.FromMilliseconds(500))
            .Configure<ClusterMembershipOptions>(o => o.IAmAliveTablePublishTimeout = TimeSpan.FromMilliseconds(500));

    private Task<int> WaitForBackgroundWorkAsync()
    {
        int enough = Volatile.Read(ref _operations) + 200;
        return Eventually.HoldsAsync(
            () => Task.FromResult(Volatile.Read(ref _operations)),
            count => count > enough,
            OrderApplication.Timeout,
            "the silo polls"
        );
    }

    /// <summary>Samples like OpenTelemetry's default. It also sees the node, which runs in this process.</summary>
    private ActivityListener ListenToSpans()
    {
        var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name is ClientTelemetry.Name or ClientActivity.SourceName,
            Sample = (ref options) =>
                options.Parent == default || options.Parent.TraceFlags.HasFlag(ActivityTraceFlags.Recorded)
                    ? ActivitySamplingResult.AllDataAndRecorded
                    : ActivitySamplingResult.None,
            ActivityStopped = span => _spans.Enqueue(span.DisplayName),
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }

    private MeterListener CountOperations()
    {
        var listener = new MeterListener
        {
            InstrumentPublished = (instrument, own) =>
            {
                if (instrument is { Meter.Name: ClientTelemetry.Name, Name: "db.client.operation.duration" })
                {
                    own.EnableMeasurementEvents(instrument);
                }
            },
        };
        listener.SetMeasurementEventCallback<double>((_, _, _, _) => Interlocked.Increment(ref _operations));
        listener.Start();
        return listener;
    }
}
