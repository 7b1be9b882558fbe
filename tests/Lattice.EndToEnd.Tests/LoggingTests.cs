using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests;

[Full(Part.Commands)]
public sealed class LoggingTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public void The_first_line_contains_the_version_and_the_log_level_follows_the_file()
    {
        using var cluster = new TestCluster(nodes: 1);
        string file = cluster.ConfigurationOf(1);
        NodeProcess node = cluster.Start(1);
        cluster.WaitUntilHealthy();

        string first = node.Output.Split('\n')[0];
        Assert.All([cluster.Run("--version").Output.Trim(), file, cluster.AddressOf(1), cluster.GatewayOf(1)], part =>
            Assert.Contains(part, first, StringComparison.Ordinal)
        );

        File.AppendAllText(file, "\n[telemetry]\nlog_level = \"warn\"\n");
        Eventually.Holds(
            () => node.Output.Split('\n'),
            said => Array.Exists(said, l => l.Contains("Warning", StringComparison.Ordinal) && l.Contains(file, StringComparison.Ordinal)),
            Timeout,
            () => node.Output
        );
        int lines = node.Output.Split('\n').Length;
        node.Terminate();
        Assert.Contains(node.Output.Split('\n').Take(lines), IsInformation);
        Assert.DoesNotContain(node.Output.Split('\n').Skip(lines), IsInformation);

        static bool IsInformation(string line) => line.Contains(" INFO ", StringComparison.Ordinal);
    }
}
