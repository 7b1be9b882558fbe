using Lattice.EndToEnd.Tests.Harness;
using Lattice.EndToEnd.Tests.Released;
using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests.Manual;

/// <summary>The changelog's steps for a cluster without tokens, on three hosts with systemd.</summary>
[Full(Part.Procedures)]
public sealed class OpenClusterUpgradeTests(ITestOutputHelper output)
{
    [Fact]
    public async Task An_open_cluster_of_the_last_release_is_upgraded_under_load_and_returns()
    {
        IReadOnlyList<string> steps = MarkdownPage.CodeBelow("CHANGELOG.md", "### Upgrade a cluster without tokens");
        await using ManualCluster cluster = await ManualCluster.StartFormerAsync(output, new FormerRelease("0.6.0").Binary);
        cluster.Machine.CopyIn(LatticeBinary.Path, "/var/operator/lattice-0.7.0");
        cluster.Shell("cp /usr/local/bin/lattice lattice-0.6.0");

        FollowOnEachHost(cluster, steps[0], "0.7.0");
        Assert.Contains("The cluster is insecure", cluster.Shell("on node1 lattice status"), StringComparison.Ordinal);

        FollowOnEachHost(cluster, steps[1], "0.6.0");
        await cluster.VerifyAsync();
    }

    private static void FollowOnEachHost(ManualCluster cluster, string step, string version)
    {
        File.WriteAllText(cluster.Machine.PathOf("/var/operator/step.sh"), step);
        for (int node = 1; node <= 3; node++)
        {
            cluster.Shell($"n={node} timeout 180 on node{node} bash -e step.sh");
            cluster.WaitForWrites(100);
        }

        string status = cluster.Shell("on node1 lattice status --json");
        Assert.Equal(3, status.Split($"\"version\": \"{version}").Length - 1);
    }
}
