using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Lattice.Client;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Time.Testing;

namespace Lattice.Cluster.Tests.Recipes;

/// <summary>Cache, data protection, health check and telemetry of an application.</summary>
[Collection(RecipeCluster.Shared)]
public sealed class ServiceTests(RecipeCluster cluster)
{
    [Fact]
    public async Task Two_instances_share_a_hybrid_cache_and_their_protection_keys()
    {
        await using ServiceProvider first = Application(cluster.Client);
        await using ServiceProvider second = Application(cluster.Client);

        await first.GetRequiredService<HybridCache>().SetAsync("price", 42);
        string secret = first.GetDataProtector("cookies").Protect("ada");

        Assert.Equal(42, await second.GetRequiredService<HybridCache>().GetOrCreateAsync("price", _ => ValueTask.FromResult(0)));
        Assert.Equal("ada", second.GetDataProtector("cookies").Unprotect(secret));
        Assert.NotEmpty(await cluster.Client.ScanPrefixAsync("data-protection/").ToListAsync());
        Assert.Equal(
            HealthStatus.Healthy,
            (await first.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["lattice"].Status
        );
    }

    [Fact]
    [Full(Part.Security)]
    public async Task Cache_data_protection_and_health_check_work_with_the_grants_of_their_prefixes()
    {
        await using TokenCluster nodes = await TokenCluster.StartAsync();
        await using LatticeClient client = await nodes.ConnectAsync(await nodes.CreateAsync("web", "write:cache/ write:data-protection/"));
        await using ServiceProvider web = Application(client);
        IDistributedCache cache = web.GetRequiredService<IDistributedCache>();

        await cache.SetStringAsync("price", "42", new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromHours(1) });

        Assert.Equal("42", await cache.GetStringAsync("price"));
        Assert.Equal("ada", web.GetDataProtector("cookies").Unprotect(web.GetDataProtector("cookies").Protect("ada")));
        Assert.Equal(HealthStatus.Healthy, (await web.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    [InlineData(5000)]
    public void The_cache_takes_keys_of_any_length_and_empty_values(int length)
    {
        using ServiceProvider services = Application(cluster.Client);
        IDistributedCache cache = services.GetRequiredService<IDistributedCache>();
        string key = new('k', length);

        cache.Set(key, [], new() { SlidingExpiration = TimeSpan.MaxValue, AbsoluteExpiration = DateTimeOffset.MaxValue });

        Assert.Empty(cache.Get(key)!);
        Assert.Null(cache.Get(key + "k"));
        cache.Remove(key);
        Assert.Null(cache.Get(key));
    }

    [Fact]
    public void Reads_extend_a_sliding_expiration_up_to_the_absolute_one()
    {
        var time = new FakeTimeProvider();
        using ServiceProvider services = Application(new InMemoryLatticeClient(time), time);
        IDistributedCache cache = services.GetRequiredService<IDistributedCache>();
        var options = new DistributedCacheEntryOptions
        {
            SlidingExpiration = TimeSpan.FromMinutes(3),
            AbsoluteExpirationRelativeToNow = TimeSpan.FromMinutes(5),
        };
        cache.SetString("used", "1", options);
        cache.SetString("idle", "1", options);

        time.Advance(TimeSpan.FromMinutes(2));
        cache.Refresh("used");
        time.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal(("1", null), (cache.GetString("used"), cache.GetString("idle")));
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.Null(cache.Get("used"));
    }

    [Fact]
    public async Task Each_operation_has_a_span_and_a_duration()
    {
        // Listeners see the whole process. The trace tells this test's operations from others.
        using Activity trace = new Activity("test").Start();
        ConcurrentQueue<string> spans = [];
        ConcurrentQueue<string> durations = [];
        using var tracing = new ActivityListener
        {
            ShouldListenTo = source => source.Name == ClientTelemetry.Name,
            Sample = (ref options) => options.TraceId == trace.TraceId ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
            ActivityStopped = span => spans.Enqueue($"{span.DisplayName} {span.Status}"),
        };
        ActivitySource.AddActivityListener(tracing);
        using var metrics = new MeterListener();
        metrics.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument is { Meter.Name: ClientTelemetry.Name, Name: "db.client.operation.duration" })
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        metrics.SetMeasurementEventCallback<double>((_, _, tags, _) => durations.Enqueue(string.Concat(tags.ToArray())));
        metrics.Start();

        await cluster.Client.PutAsync("{traced}", "text");
        await cluster.Client.GetAsync("{traced}");
        await cluster.Client.ScanPageAsync("{traced}", 1);
        await Assert.ThrowsAsync<LatticeRequestException>(() => cluster.Client.IncrementAsync("{traced}"));

        Assert.Equal(["put test Unset", "get test Unset", "scan test Unset", "increment test Error"], spans);
        Assert.Contains("[db.system.name, lattice][db.operation.name, put][db.namespace, test]", durations);
        Assert.Contains(durations, tags => tags.Contains("[error.type, Lattice.Client.LatticeRequestException]", StringComparison.Ordinal));
    }

    private static ServiceProvider Application(ILatticeClient client, TimeProvider? time = null)
    {
        IServiceCollection services = new ServiceCollection().AddLogging().AddSingleton(client).AddSingleton(time ?? TimeProvider.System);
        services.AddLatticeDistributedCache();
        services.AddHybridCache();
        services.AddLatticeDataProtection().SetApplicationName("shop");
        services.AddHealthChecks().AddLattice();
        return services.BuildServiceProvider();
    }
}
