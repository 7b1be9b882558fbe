using System.Text.Json.Nodes;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests;

/// <summary><c>lattice benchmark</c> as operators run it monthly: it shows its progress, prints a table and reports regressions.</summary>
[Collection(OneNode.Shared)]
[Full(Part.Commands)]
public sealed class BenchmarkTests(OneNode shared)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public void A_run_is_compared_with_a_baseline_and_the_exit_code_reports_regressions()
    {
        TestCluster cluster = shared.Cluster;
        ProcessResult first = cluster.Run("benchmark", "1", "--clients", "4", "--read-ratio", "0.5", "--json");
        first.AssertSucceeded();
        Assert.Contains("operations/s", first.Errors, StringComparison.Ordinal);

        ProcessResult slower = cluster.Run(
            "benchmark",
            "1",
            "--clients",
            "4",
            "--read-ratio",
            "0.5",
            "--baseline",
            Write(cluster, first, faster: 1000)
        );
        Assert.Equal(1, slower.ExitCode);
        Assert.Contains("Writes", slower.Output, StringComparison.Ordinal);
        Assert.Contains("Worse: throughput, writes p50, writes p99, reads p50, reads p99.", slower.Output, StringComparison.Ordinal);

        ProcessResult faster = cluster.Run(
            "benchmark",
            "1",
            "--clients",
            "4",
            "--read-ratio",
            "0.5",
            "--json",
            "--baseline",
            Write(cluster, first, faster: 0.001)
        );
        faster.AssertSucceeded();
        Assert.Equal("better", JsonNode.Parse(faster.Output)!["comparison"]!["figures"]![0]!["verdict"]!.GetValue<string>());

        using var interrupted = new NodeProcess(cluster.Root, "benchmark", "60", "--clients", "4");
        Eventually.Holds(() => interrupted.Output, text => text.Contains("operations/s", StringComparison.Ordinal), Timeout);
        interrupted.Interrupt();
        Assert.Equal(130, interrupted.ExitCode);
        Assert.Contains("Clients: 4", interrupted.Output, StringComparison.Ordinal);

        ProcessResult other = cluster.Run("benchmark", "1", "--clients", "5", "--baseline", Write(cluster, first, faster: 1));
        Assert.Equal(64, other.ExitCode);
        Assert.Contains("Nothing was measured", other.Errors, StringComparison.Ordinal);
    }

    /// <summary>Writes a baseline that is this many times faster than the run.</summary>
    private static string Write(TestCluster cluster, ProcessResult run, double faster)
    {
        JsonNode report = JsonNode.Parse(run.Output)!;
        report["operationsPerSecond"] = report["operationsPerSecond"]!.GetValue<double>() * faster;
        foreach (string kind in (string[])["writes", "reads"])
        {
            foreach (string figure in (string[])["p50Us", "p99Us"])
            {
                report[kind]![figure] = Math.Max(1, (long)(report[kind]![figure]!.GetValue<long>() / faster));
            }
        }

        string file = Path.Combine(cluster.Root, "baseline.json");
        File.WriteAllText(file, report.ToJsonString());
        return file;
    }
}
