using Lattice.EndToEnd.Tests.Harness;
using static Lattice.EndToEnd.Tests.Archives.ArchiveCommands;

namespace Lattice.EndToEnd.Tests.Archives;

/// <summary>The archive in the hands of its operators. The simulation of its life has wrong clocks, keys and months.</summary>
[Full(Part.Archive)]
public sealed class ArchiveUpkeepTests : IDisposable
{
    private readonly TestFolder _folder = new();

    private string Target => _folder.File("archive");

    private string Key => _folder.File("key");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_copy_of_a_stopped_cluster_has_its_last_write_but_neither_its_silos_nor_its_archive()
    {
        using TestCluster production = Start(nodes: 3);
        production.Succeed("put", "shop/members/shop", """{"format":1,"silos":[]}""");
        production.Succeed("put", "shop/members/ann", "not a silo");
        production.Succeed("put", "user/ada", "last");
        await Task.WhenAll(production.Nodes.Select(node => Task.Run(() => production[node].Terminate())));
        string[] objects = Objects("");

        string[] source = ["--from", Target, "--key-file", Key, "--at", "latest"];
        AssertRefused("a name of its own", production.Run(["restore", "1", .. source, "--copy"]));

        // Another spelling of the same target, which only the nodes can recognize.
        using var copy = new TestCluster(nodes: 3, Settings(Path.Combine(Target, "."), Key));
        AssertRefused("add --copy", copy.Run(["restore", "1", .. source]));
        foreach (int node in copy.Nodes)
        {
            Assert.Contains("in timeline 1", copy.Succeed(["restore", $"{node}", .. source, "--copy"]), StringComparison.Ordinal);
        }

        copy.StartAll();
        copy.WaitUntilHealthy(Deadline, "--ignore-archive");
        Assert.Equal("user/ada\tlast\n", copy.Succeed("scan", "user/"));
        Assert.Equal("shop/members/ann\tnot a silo\n", copy.Succeed("scan", "shop/"));
        copy.Succeed("admin", "split", "1", "--timeout", "120");
        Eventually.Holds(
            () => copy.Run("status"),
            status => status.ExitCode == 1 && status.Output.Contains("of another cluster", StringComparison.Ordinal),
            Deadline
        );
        Assert.Equal(objects, Objects(""));
    }

    [Fact]
    public void A_hole_fails_list_and_verify_and_a_forced_snapshot_makes_the_present_restorable()
    {
        using TestCluster cluster = Start(nodes: 1);
        cluster.WaitForArchive(DateTimeOffset.UtcNow);
        string lost = Objects("/log/")[^1];
        cluster.WaitForArchive(DateTimeOffset.UtcNow);
        File.Delete(lost);
        AssertRefused("is missing", cluster.Run("archive", "verify"));

        Assert.StartsWith("The archive has a snapshot of", cluster.Succeed("archive", "snapshot"), StringComparison.Ordinal);

        cluster.Succeed("archive", "verify", "--at", "latest");
        AssertRefused("cannot restore the time between", cluster.Run("archive", "verify"));
        ProcessResult list = cluster.Run("archive", "list");
        AssertRefused("cannot restore the time between", list);
        Assert.Matches(@"^Timeline.*\n1 .* first\n1 .* first\n$", list.Output);
    }

    [Fact]
    public void A_node_that_takes_over_an_emptied_target_says_so_and_begins_again()
    {
        using TestCluster cluster = Start(nodes: 3);
        int archiver = cluster.LeaderOf(0);

        // By now the other nodes have probed the target.
        cluster.WaitForArchive(DateTimeOffset.UtcNow + TimeSpan.FromSeconds(6));
        Directory.Move(Target, Target + ".unmounted");
        Directory.CreateDirectory(Target);
        cluster[archiver].Kill();
        cluster.Start(archiver);
        cluster.WaitUntilHealthy(Deadline);
        cluster.WaitForArchive(DateTimeOffset.UtcNow);

        Assert.Contains("incomplete", cluster.Succeed("status"), StringComparison.Ordinal);
        Assert.Contains("digests of all", cluster.Succeed("archive", "verify", "--at", "latest"), StringComparison.Ordinal);
    }

    private static void AssertRefused(string reason, ProcessResult result) =>
        Assert.True(result.ExitCode == 1 && result.Errors.Contains(reason, StringComparison.Ordinal), result.ToString());

    private string[] Objects(string kind) =>
        [
            .. Directory
                .GetFiles(Target, "*", SearchOption.AllDirectories)
                .Where(path => path.Contains(kind, StringComparison.Ordinal))
                .Order(StringComparer.Ordinal),
        ];

    private TestCluster Start(int nodes)
    {
        Directory.CreateDirectory(Target);
        var cluster = new TestCluster(nodes, Settings(Target, WriteKey(Key)), shards: 2);
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        cluster.WaitForArchive(DateTimeOffset.UtcNow);
        return cluster;
    }
}
