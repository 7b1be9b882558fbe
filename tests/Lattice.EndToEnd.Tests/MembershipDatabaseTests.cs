using System.Diagnostics;
using System.Text.Json;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests;

[Full(Part.Membership)]
public sealed class MembershipDatabaseTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public void Without_the_membership_database_the_status_reports_that_and_replicas_are_still_compared()
    {
        using var cluster = new TestCluster(extra: "[membership]\nprovider = \"sqlite\"\n", shards: 4);
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        string database = Path.Combine(cluster.Root, "var/lib/lattice/membership.db");
        foreach (string file in Directory.GetFiles(Path.GetDirectoryName(database)!, "membership.db*"))
        {
            File.Delete(file);
        }

        // The folder can be neither opened nor recreated as a database.
        Directory.CreateDirectory(database);

        ProcessResult status = Eventually.Holds(
            () => cluster.Status(),
            r => r.Output.Contains("Membership database: out of reach of node 1, 2, 3", StringComparison.Ordinal),
            Timeout,
            cluster.Logs
        );
        Assert.Equal(1, status.ExitCode);
        Assert.Contains(": Degraded\nQuorum: 3/3", status.Output, StringComparison.Ordinal);

        ProcessResult restart = RollingRestart(cluster);
        Assert.Equal(2, restart.ExitCode);
        Assert.Contains("Membership database", restart.Output, StringComparison.Ordinal);

        cluster[3].Kill();
        Eventually.Holds(() => cluster.Status("--json"), r => ComparedWithoutNode3(r) == 5, Timeout, cluster.Logs);

        Assert.All((int[])[1, 2], node =>
        {
            Assert.Single(cluster[node].Output.Split('\n'), l =>
                l.Contains("The membership database is unavailable", StringComparison.Ordinal)
            );
            Assert.DoesNotMatch(ProcessResult.StackFrame, cluster[node].Output);
        });

        Directory.Delete(database);
        cluster.Start(3);
        cluster.WaitUntilHealthy(Timeout);
    }

    private static ProcessResult RollingRestart(TestCluster cluster)
    {
        var start = new ProcessStartInfo("bash", [Path.Combine(Repository.Root, "deploy/scripts/rolling-restart.sh")]);
        start.Environment["PATH"] = $"{Path.GetDirectoryName(LatticeBinary.Path)}:{Environment.GetEnvironmentVariable("PATH")}";
        start.Environment["LATTICE_ROOT"] = cluster.Root;
        return ProcessResult.Of(start, []);
    }

    /// <summary>The number of groups whose replicas on the two remaining nodes agree.</summary>
    private static int ComparedWithoutNode3(ProcessResult status)
    {
        if (!status.Output.StartsWith('{'))
        {
            return 0;
        }

        using JsonDocument document = JsonDocument.Parse(status.Output);
        return document
            .RootElement.GetProperty("verification")
            .GetProperty("groups")
            .EnumerateArray()
            .Count(g =>
                g.GetProperty("verdict").GetString() == "Agree"
                && g.GetProperty("compared").EnumerateArray().Select(n => n.GetInt32()).SequenceEqual([1, 2])
            );
    }
}
