using System.Diagnostics.Metrics;
using Lattice.Core.Telemetry;
using Lattice.Silo.Monitoring;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;

namespace Lattice.Cli.Tests;

public sealed class MetricsEndpointTests
{
    private const string OfPrometheus2 = "application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5,*/*;q=0.1";
    private const string OfPrometheus3 =
        "application/openmetrics-text;version=1.0.0;escaping=allow-utf-8;q=0.5,text/plain;version=1.0.0;escaping=allow-utf-8;q=0.3";

    [Theory]
    [InlineData("*/*")]
    [InlineData(OfPrometheus2)]
    [InlineData(OfPrometheus3)]
    public async Task Names_and_labels_are_those_of_the_instruments_whatever_format_is_requested(string accept)
    {
        using var endpoint = new MetricsEndpoint([]);

        string[] page = await ScrapeAsync(endpoint, accept, meter =>
        {
            meter.CreateCounter<long>("test_errors").Add(2);
            meter.CreateCounter<long>("test_sent_total", unit: "By").Add(3, KeyValuePair.Create("peer", (object?)2));
            var advice = new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.000025, 0.1, 1] };
            meter.CreateHistogram("test_latency_us", "us", description: null, tags: null, advice).Record(0.5);
        });

        Assert.Equal(
            [
                "test_errors{} 2",
                """test_latency_us_bucket{le="2.5E-05"} 0""",
                """test_latency_us_bucket{le="0.1"} 0""",
                """test_latency_us_bucket{le="1"} 1""",
                """test_latency_us_bucket{le="+Inf"} 1""",
                "test_latency_us_sum{} 0.5",
                "test_latency_us_count{} 1",
                """test_sent_total{peer="2"} 3""",
            ],
            page.Where(line => line.StartsWith("test_", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task Any_attribute_of_the_process_becomes_a_valid_label_once()
    {
        string[] keys = ["cost-center", "cost.center", "9 lives", "__name__", "ü"];
        using var endpoint = new MetricsEndpoint(keys.Select(key => KeyValuePair.Create(key, (object)"1")));

        string[] page = await ScrapeAsync(endpoint, OfPrometheus3, _ => { });

        Assert.Equal(
            """target_info{cost_center="1",key_9_lives="1",key___name__="1",key__="1"} 1""",
            page.Single(line => line.StartsWith("target_info", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task A_node_that_restarts_within_its_process_counts_from_zero_and_keeps_the_metrics_of_the_process()
    {
        using var endpoint = new MetricsEndpoint([]);
        await ScrapeAsync(endpoint, "*/*", meter => meter.CreateCounter<long>("test_errors").Add(5));

        string[] page = await ScrapeAsync(endpoint, "*/*", meter => meter.CreateCounter<long>("test_errors").Add(1));

        Assert.Contains("test_errors{} 1", page);
        Assert.Contains("# TYPE process_cpu_seconds_total counter", page);
        Assert.Equal(5, page.Count(line => line.StartsWith("process_", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task The_variable_that_switches_OpenTelemetry_off_leaves_the_page_whole()
    {
        Environment.SetEnvironmentVariable("OTEL_SDK_DISABLED", "true");
        try
        {
            using var endpoint = new MetricsEndpoint([]);

            Assert.Contains(
                "test_errors{} 1",
                await ScrapeAsync(endpoint, "*/*", meter => meter.CreateCounter<long>("test_errors").Add(1))
            );
        }
        finally
        {
            Environment.SetEnvironmentVariable("OTEL_SDK_DISABLED", null);
        }
    }

    private static async Task<string[]> ScrapeAsync(MetricsEndpoint endpoint, string accept, Action<Meter> measure)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder(["--urls=http://127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        await using WebApplication app = builder.Build();
        endpoint.Map(app);
        await app.StartAsync();
        using var meter = new LatticeMeter();
        measure(meter);

        using var http = new HttpClient();
        http.DefaultRequestHeaders.TryAddWithoutValidation("Accept", accept);
        return (await http.GetStringAsync($"{app.Urls.Single()}/metrics")).Split('\n');
    }
}
