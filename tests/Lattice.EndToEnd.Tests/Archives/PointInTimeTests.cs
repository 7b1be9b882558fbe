using System.Text.Json;
using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;
using Xunit.Abstractions;
using static Lattice.EndToEnd.Tests.Archives.ArchiveCommands;

namespace Lattice.EndToEnd.Tests.Archives;

[Full(Part.Archive)]
public sealed class PointInTimeTests(ITestOutputHelper output) : IDisposable
{
    private const int Writers = 64;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly TestFolder _folder = new();

    private string Target => _folder.File("archive");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Random_moments_have_whole_transfers_despite_killed_leaders_moves_and_an_absent_target()
    {
        using TestCluster cluster = Start(nodes: 3);
        LatticeClientOptions options = cluster.ClientOptions();
        options.RequestTimeout = Deadline;
        await using LatticeClient client = await LatticeClient.ConnectAsync(options);
        var load = new TransferLoad(client, Writers);
        load.WaitForMore(3000);
        DateTimeOffset began = DateTimeOffset.UtcNow;

        // The leader of group 0 writes the archive.
        Restart(cluster, cluster.KillLeader(group: 0));
        cluster.Succeed("admin", "split", "1", "--timeout", "120");
        Directory.Move(Target, Target + ".away");
        DateTimeOffset left = DateTimeOffset.UtcNow;
        Eventually.Holds(cluster.ArchiveStatus, archive => archive.GetProperty("failures").GetArrayLength() > 0, Deadline, cluster.Logs);
        Restart(cluster, cluster.KillLeader(group: 1));
        cluster.Succeed("admin", "merge", "3", "2", "--timeout", "120");
        while (DateTimeOffset.UtcNow - left < TimeSpan.FromMinutes(1))
        {
            load.WaitForMore(1000);
        }

        Assert.InRange(MetricOf(await cluster.MetricsOfAsync(cluster.LeaderOf(0)), "lattice_archive_age_seconds"), 20, 600);
        Directory.Move(Target + ".away", Target);
        Restart(cluster, cluster.KillLeader(group: 2));
        DateTimeOffset ended = DateTimeOffset.UtcNow;
        await load.StopAsync();
        cluster.WaitForArchive(ended);
        Assert.Single(cluster.Succeed("archive", "list", "--json").Split('\n', StringSplitOptions.RemoveEmptyEntries));
        cluster.Nodes.ToList().ForEach(node => cluster[node].Kill());

        using var reader = new TestCluster(nodes: 1);
        reader.StartAll();
        reader.WaitUntilHealthy();
        DateTimeOffset[] moments = [.. Enumerable.Range(0, 20).Select(_ => began + ((ended - began) * Random.Shared.NextDouble())).Order()];
        foreach (DateTimeOffset at in moments)
        {
            string[] archive = ["--from", Target, "--key-file", _folder.File("key"), "--at", Text(at)];
            output.WriteLine(reader.Succeed(["restore", "prefix", TransferLoad.Prefix, .. archive, "--yes", "--json"]));
            AssertTransfers(reader, load, at);
        }

        foreach (int node in cluster.Nodes)
        {
            Assert.Contains(
                "digests of all 4 groups match",
                cluster.Succeed("restore", $"{node}", "--at", Text(moments[10])),
                StringComparison.Ordinal
            );
        }

        cluster.StartAll();
        cluster.WaitUntilHealthy();
        AssertTransfers(cluster, load, moments[10]);
        cluster.WaitForArchive(DateTimeOffset.UtcNow);
        Assert.Matches(@"\n1 .* first\n2 .* restore\n$", cluster.Succeed("archive", "list"));
    }

    [Fact]
    public void The_commands_list_verify_trace_export_and_restore_an_archive()
    {
        using TestCluster cluster = Start(nodes: 1);
        cluster.Succeed("put", "user/ada", "one\n");
        cluster.Succeed("put", "user/bob", "kept");
        cluster.Succeed("put", "user/eve", "old");
        string at = Text(DateTimeOffset.UtcNow);
        cluster.Succeed("delete", "user/ada");
        cluster.Succeed("put", "user/eve", "new");
        cluster.Succeed("put", "user/zed", "later");
        cluster.WaitForArchive(DateTimeOffset.UtcNow);

        Assert.Contains("Archive: restorable until", cluster.Succeed("status"), StringComparison.Ordinal);
        Assert.Matches(@"^\S+Z\tput\tone\\n\n\S+Z\tdelete\n$", cluster.Succeed("archive", "history", "user/ada"));
        Assert.Equal(1, cluster.Run("archive", "history", "user/bob", "--since", at).ExitCode);
        Assert.Contains("digests of all 3 groups match", cluster.Succeed("archive", "verify"), StringComparison.Ordinal);
        string[] verified = [Assert.Single(Directory.GetFiles(Path.Combine(Target, "verified")))];
        Assert.Equal(
            "1 missing in the cluster, 1 changed, 1 unchanged, 1 only in the cluster; nothing was changed\n",
            cluster.Succeed("restore", "prefix", "user/", "--at", at, "--dry-run")
        );
        Assert.Equal("restored 2 records\n", cluster.Succeed("restore", "prefix", "user/", "--at", at, "--yes"));
        const string Then = "user/ada\tone\\n\nuser/bob\tkept\nuser/eve\told\n";
        Assert.Equal(Then + "user/zed\tlater\n", cluster.Succeed("scan", "user/"));

        Assert.Contains("is running", cluster.Run("restore", "1", "--at", at).Errors, StringComparison.Ordinal);
        Assert.Contains(
            "The first moment that",
            cluster.Run("archive", "export", "x", "--at", "2001-01-01 00:00:00").Errors,
            StringComparison.Ordinal
        );
        Assert.Equal(
            (64, 64),
            (cluster.Run("restore", "1", "--at", "yesterday").ExitCode, cluster.Run("restore", "1", "x", "--at", at).ExitCode)
        );
        cluster.Succeed("archive", "export", _folder.File("then.tar.gz"), "--at", at);
        cluster.Succeed("backup", "verify", _folder.File("then.tar.gz"));
        cluster[1].Kill();

        // A segment cannot be read at first. The second attempt does without the parts of the snapshot, which it has already.
        (string segment, string parts) = (Objects("log").First(), Objects("parts").First());
        foreach (
            string[] command in (string[][])
                [
                    ["export", _folder.File("again.tar.gz")],
                    ["verify"],
                ]
        )
        {
            string[] replay = ["archive", .. command, "--at", at, "--scratch", _folder.File("scratch")];
            File.Move(segment, _folder.File("aside"));
            Assert.Contains("The same command continues", cluster.Run(replay).Errors, StringComparison.Ordinal);
            File.Move(_folder.File("aside"), segment);
            File.Move(parts, _folder.File("aside"));
            cluster.Succeed(replay);
            File.Move(_folder.File("aside"), parts);
            Assert.Empty(Directory.GetFileSystemEntries(_folder.File("scratch")));
        }

        Assert.Equal(verified, Directory.GetFiles(Path.Combine(Target, "verified")));

        IEnumerable<string> Objects(string kind) =>
            Directory
                .GetFiles(Target, "*", SearchOption.AllDirectories)
                .Where(path => path.Contains($"/{kind}/", StringComparison.Ordinal))
                .Order(StringComparer.Ordinal);

        using var others = new TestCluster(nodes: 3, name: cluster.Name);
        foreach (int node in others.Nodes)
        {
            others.Succeed("restore", $"{node}", "--from", Target, "--key-file", _folder.File("key"), "--at", at, "--new-members");
        }

        others.StartAll();
        others.WaitUntilHealthy();
        Assert.Equal(Then, others.Succeed("scan", "user/"));
    }

    [Fact]
    public async Task While_the_archive_grows_a_restore_neither_takes_its_end_nor_replaces_its_cluster()
    {
        using TestCluster cluster = Start(nodes: 3);
        using var others = new TestCluster(nodes: 3, Settings(Target, _folder.File("key")), name: cluster.Name);
        using var copy = new TestCluster(nodes: 3);
        string[] copyEnd = ["restore", "1", "--copy", "--from", Target, "--key-file", _folder.File("key"), "--at", "latest"];
        string[] replace = ["restore", "1", "--at", Text(DateTimeOffset.UtcNow)];
        cluster.WaitForArchive(DateTimeOffset.UtcNow);
        LatticeClientOptions options = cluster.ClientOptions();
        options.RequestTimeout = Deadline;
        await using LatticeClient client = await LatticeClient.ConnectAsync(options);
        var load = new TransferLoad(client, 1);

        Assert.Contains("a cluster still writes to", others.Run(replace).Errors, StringComparison.Ordinal);
        Assert.Contains("a cluster still writes to", others.Run([.. replace, "--new-members"]).Errors, StringComparison.Ordinal);
        Assert.Contains("another moment on each node", copy.Run(copyEnd).Errors, StringComparison.Ordinal);

        // A node that has lost its disk replaces nothing.
        cluster[1].Kill();
        Directory.Delete(cluster.DataOf(1), recursive: true);
        cluster.Succeed(replace);

        await load.StopAsync();
        cluster[2].Kill();
        cluster[3].Kill();
        copy.Succeed(copyEnd);
    }

    [Fact]
    [Alone]
    public void The_demo_restores_what_was_deleted_within_a_minute()
    {
        ProcessResult demo = ProcessResult.OfTool(LatticeBinary.Path, "dev", "--demo-restore");

        output.WriteLine(demo.ToString());
        demo.AssertSucceeded();
        Assert.Matches("(?s)deleted 1,000 records.*digests of all 2 groups match.*all 1,000 records are back", demo.Output);
        Assert.InRange(demo.Took, TimeSpan.Zero, TimeSpan.FromMinutes(1));
    }

    private static double MetricOf(string page, string name) =>
        double.Parse(page.Split('\n').Single(line => line.StartsWith(name + "{", StringComparison.Ordinal)).Split(' ')[1], provider: null);

    private static void Restart(TestCluster cluster, int node)
    {
        cluster.Start(node);
        cluster.WaitUntilHealthy(Deadline);
    }

    private static void AssertTransfers(TestCluster cluster, TransferLoad load, DateTimeOffset at)
    {
        Dictionary<string, int> balances = cluster
            .Succeed("scan", TransferLoad.Prefix, "--json")
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonElement.Parse(line))
            .ToDictionary(r => r.GetProperty("key").GetString()!, r => int.Parse(r.GetProperty("value").GetString()!, provider: null));
        foreach (var transfers in load.Times.GroupBy(transfer => transfer.Writer))
        {
            int received = balances.GetValueOrDefault($"{TransferLoad.Prefix}to-{transfers.Key}");
            Assert.Equal(-received, balances.GetValueOrDefault($"{TransferLoad.Prefix}from-{transfers.Key}"));
            Assert.InRange(received, transfers.Count(t => t.Acknowledged <= at - Second), transfers.Count(t => t.Began <= at + Second));
        }
    }

    private TestCluster Start(int nodes)
    {
        Directory.CreateDirectory(Target);
        var cluster = new TestCluster(nodes, Settings(Target, WriteKey(_folder.File("key"))), shards: 2);
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        cluster.WaitForArchive(DateTimeOffset.UtcNow);
        return cluster;
    }
}
