using System.Text.Json;
using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests.Harness;

/// <summary>Replaces the binary of a running cluster node by node, returns to the older one, replaces it again and finalizes.</summary>
internal sealed class RollingUpgrade(TestCluster cluster, string older, string newer, ITestOutputHelper output)
{
    // A former release is not compiled ahead of time. Under load on a busy machine, its start has taken a minute.
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(3);

    private const int UnusableData = 65;

    public string OlderVersion { get; } = VersionOf(older);

    private string NewerVersion { get; } = VersionOf(newer);

    /// <param name="olderLevel">The highest feature level of the older binary.</param>
    /// <param name="newerLevel">That of the newer one.</param>
    /// <param name="works">Waits until the clients have made progress. Called after each step.</param>
    public void Run(int olderLevel, int newerLevel, Action works)
    {
        Assert.NotEqual(OlderVersion, NewerVersion);
        works();
        Replace(1, newer, works);
        Replace(2, newer, works);
        AssertNothingToFinalize(newerLevel > olderLevel ? "node 3" : "");
        Replace(3, newer, works);

        // All nodes run the newer version but still write the older format, so each can be downgraded.
        Assert.All(Nodes(), node => Assert.Equal((olderLevel, newerLevel), (node.Level, node.NewestLevel)));
        cluster.Nodes.ToList().ForEach(node => Replace(node, older, works));
        AssertNothingToFinalize("");
        cluster.Nodes.ToList().ForEach(node => Replace(node, newer, works));
        if (newerLevel == olderLevel)
        {
            AssertNothingToFinalize("");
            return;
        }

        ProcessResult finalized = cluster.Run("admin", "finalize-upgrade", "--yes");
        Assert.True(finalized.ExitCode == 0, $"{finalized}\n{cluster.Logs()}");
        Assert.Contains($"feature level is {newerLevel}", finalized.Output, StringComparison.Ordinal);
        Assert.All(Nodes(), node => Assert.Equal(newerLevel, node.Level));
        works();

        // From here on no downgrade is possible: the older version refuses to start and changes nothing.
        cluster[2].Terminate();
        NodeProcess refusing = cluster.Start(2, older);
        Assert.True(refusing.WaitForExit(TimeSpan.FromSeconds(30)), "The older version runs at a level that it does not know.");
        Assert.Equal(UnusableData, refusing.ExitCode);
        Assert.Contains(
            $"the cluster works at feature level {newerLevel} and this version knows levels up to {olderLevel}",
            refusing.Output,
            StringComparison.Ordinal
        );
        cluster.Start(2, newer);
        cluster.WaitUntilHealthy();
        works();
    }

    private static string VersionOf(string binary) => ProcessResult.OfTool(binary, "--version").Output.Trim().Split('+')[0];

    /// <summary>Stops a node and starts it with another binary, like a service manager.</summary>
    private void Replace(int node, string binary, Action works)
    {
        string version = binary == older ? OlderVersion : NewerVersion;
        output.WriteLine($"{DateTime.UtcNow:T} node {node} gets version {version}");
        cluster[node].Terminate();
        cluster.Start(node, binary);
        Assert.Equal(version, Nodes()[node - 1].Version);
        works();
    }

    private void AssertNothingToFinalize(string why)
    {
        ProcessResult refused = cluster.Run("admin", "finalize-upgrade", "--yes");
        Assert.NotEqual(0, refused.ExitCode);
        Assert.Contains("nothing to finalize", refused.Errors, StringComparison.Ordinal);
        Assert.Contains(why, refused.Errors, StringComparison.Ordinal);
    }

    /// <summary>What the nodes report, once all of them answer.</summary>
    private List<(string Version, int Level, int NewestLevel)> Nodes() =>
        [
            .. JsonElement
                .Parse(cluster.WaitUntilHealthy(StartTimeout, "--json").Output)
                .GetProperty("nodes")
                .EnumerateArray()
                .Select(n =>
                    (
                        n.GetProperty("version").GetString()!.Split('+')[0],
                        n.GetProperty("featureLevel").GetInt32(),
                        n.GetProperty("newestFeatureLevel").GetInt32()
                    )
                ),
        ];
}
