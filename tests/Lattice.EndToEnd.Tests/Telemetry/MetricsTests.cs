using System.Diagnostics;
using System.Net;
using System.Text;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Telemetry;

/// <summary>The metrics at <c>/metrics</c> match <c>docs/metrics.md</c>, and Prometheus can read them.</summary>
[Full(Part.Monitoring)]
public sealed class MetricsTests(MeasuredCluster measured) : IClassFixture<MeasuredCluster>
{
    // The Accept header of Prometheus. Its newer format adds a suffix to counters that the operators' alerts do not have.
    private const string OfPrometheus =
        "application/openmetrics-text;version=1.0.0,application/openmetrics-text;version=0.0.1;q=0.75,"
        + "text/plain;version=0.0.4;q=0.5,*/*;q=0.1";

    // Only clusters with security, an archive, etcd or a membership database have these metrics. Their own tests check them.
    private static readonly string[] OfOtherClusters =
    [
        "lattice_access_denied_total counter",
        "lattice_application_etcd_size_bytes gauge",
        "lattice_application_quota_bytes gauge",
        "lattice_application_records gauge",
        "lattice_application_rejected_total counter",
        "lattice_application_requests_total counter",
        "lattice_application_size_bytes gauge",
        "lattice_archive_age_seconds gauge",
        "lattice_archive_failing gauge",
        "lattice_archive_verification_age_seconds gauge",
        "lattice_credential_expiry_timestamp_seconds gauge",
        "lattice_standby_delay_seconds gauge",
        "lattice_standby_digest_age_seconds gauge",
        "lattice_standby_failing gauge",
        "lattice_standby_lag_seconds gauge",
        "lattice_etcd_quota_bytes gauge",
        "lattice_etcd_revision gauge",
        "lattice_etcd_size_bytes gauge",
        "lattice_etcd_watchers gauge",
        "lattice_membership_database_up gauge",
        "lattice_mirror_differences gauge",
        "lattice_mirror_lag_seconds gauge",
        "lattice_mirror_match_age_seconds gauge",
        "lattice_mirror_rows_as_bytes gauge",
        "lattice_orleans_dead_letters gauge",
        "lattice_orleans_index_complete gauge",
        "lattice_orleans_oldest_event_age_seconds gauge",
        "lattice_orleans_reminders gauge",
        "lattice_orleans_silos gauge",
        "lattice_orleans_states gauge",
        "lattice_orleans_waiting_events gauge",
        "lattice_orleans_warnings gauge",
    ];

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public void The_documentation_and_a_running_cluster_have_the_same_metrics()
    {
        List<string> documented = Lines(MetricsDocument.Kinds());
        Assert.All(OfOtherClusters, metric => Assert.True(documented.Remove(metric)));
        Eventually.Holds(
            () =>
                string.Join(
                    '\n',
                    Measured().Except(documented).Select(m => "+ " + m).Concat(documented.Except(Measured()).Select(m => "- " + m))
                ),
            differences => differences.Length == 0,
            Timeout
        );
    }

    [Fact]
    public void The_metrics_of_the_manuals_alerts_exist_by_exactly_these_names_in_every_format()
    {
        foreach (string? accept in (string?[])[null, OfPrometheus])
        {
            string text = MetricsPage.Of(measured.Cluster.MetricsOf(1), accept).Text;
            foreach (
                string name in (string[])
                    [
                        "lattice_cluster_quorum",
                        "lattice_errors_divergences",
                        "lattice_verification_latency_p99_us",
                        "lattice_verification_latency_p50_us",
                    ]
            )
            {
                Assert.Contains($"\n{name}{{}} ", text, StringComparison.Ordinal);
            }
        }
    }

    [Fact]
    public void The_manuals_metrics_search_shows_errors_latencies_and_throughput_on_one_screen()
    {
        string[] screen =
        [
            .. MetricsPage
                .Of(measured.Cluster.MetricsOf(1))
                .Text.Split('\n')
                .Where(l =>
                    l.Contains("errors", StringComparison.Ordinal)
                    || l.Contains("latency", StringComparison.Ordinal)
                    || l.Contains("throughput", StringComparison.Ordinal)
                ),
        ];

        Assert.InRange(screen.Length, 20, 120);
        Assert.Contains(screen, l => l.StartsWith("lattice_request_errors_ratio{kind=\"write\"} ", StringComparison.Ordinal));
        Assert.Contains(screen, l => l.StartsWith("lattice_request_latency_p99_seconds{kind=\"read\"} ", StringComparison.Ordinal));
        Assert.Contains(screen, l => l.StartsWith("lattice_throughput_requests_per_second{kind=\"write\"} ", StringComparison.Ordinal));
        Assert.Contains(screen, l => l.StartsWith("lattice_network_errors_total{peer=\"2\"} ", StringComparison.Ordinal));
    }

    [Fact]
    public void The_health_endpoints_report_liveness_and_readiness()
    {
        using var http = new HttpClient();
        foreach (string path in (string[])["live", "ready"])
        {
            using HttpResponseMessage answer = http.Send(
                new HttpRequestMessage(HttpMethod.Get, $"http://{measured.Cluster.MetricsOf(1)}/health/{path}")
            );
            Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        }
    }

    [Fact]
    public void Promtool_reports_only_the_names_that_the_manual_requires()
    {
        var start = new ProcessStartInfo("promtool", ["check", "metrics"]);
        ProcessResult result = ProcessResult.Of(start, Encoding.UTF8.GetBytes(MetricsPage.Of(measured.Cluster.MetricsOf(1)).Text));

        Assert.Equal(
            [
                "lattice_errors_divergences counter metrics should have \"_total\" suffix",
                "lattice_verification_latency_p50_us metric names should not contain abbreviated units",
                "lattice_verification_latency_p99_us metric names should not contain abbreviated units",
                "lattice_verification_latency_us metric names should not contain abbreviated units",
            ],
            (result.Output + result.Errors).Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        );
    }

    private List<string> Measured()
    {
        var kinds = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (int node in measured.Cluster.Nodes)
        {
            foreach ((string name, string kind) in MetricsPage.Of(measured.Cluster.MetricsOf(node)).Kinds)
            {
                kinds[name] = kind;
            }
        }

        return Lines(kinds);
    }

    private static List<string> Lines(Dictionary<string, string> kinds) =>
        [.. kinds.Select(k => $"{k.Key} {k.Value}").Order(StringComparer.Ordinal)];
}
