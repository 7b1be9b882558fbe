using System.Text.Json;
using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests;

/// <summary><c>lattice backup --cluster</c>, and its restore onto the same and onto other nodes.</summary>
[Full(Part.Restore)]
public sealed class ClusterBackupTests
{
    private const int Records = 300;

    [Fact]
    [Promise]
    public async Task A_backup_of_three_nodes_is_listed_and_restored_onto_one()
    {
        using TestCluster cluster = Create(nodes: 3);
        string records = await FillAsync(cluster);
        string file = Backup(cluster);
        cluster.Run("backup", "verify", file).AssertSucceeded();
        Assert.Equal(records, Sorted(cluster.Run("backup", "list", file, "kept/", "--json")));
        cluster.Run("delete", "kept/299").AssertSucceeded();
        cluster.Run("restore", "prefix", "kept/299", file, "--yes").AssertSucceeded();
        cluster.Run("get", "kept/299").AssertSucceeded();
        Kill(cluster);

        using TestCluster restored = Create(nodes: 1, name: cluster.Name);
        Restore(restored, file, "--new-members");

        AssertServes(restored, records);
    }

    [Theory]
    [InlineData(6, 3, 0)]
    [InlineData(3, 5, 0)]
    [InlineData(6, 4, 3)]
    [InlineData(4, 1, 3)]
    public async Task A_backup_is_restored_onto_another_number_of_nodes(int before, int after, int replicas)
    {
        using TestCluster cluster = Create(before - 1, replicas);
        string records = await FillAsync(cluster);
        int added = cluster.AddNode(isListedByOthers: false);
        cluster.Start(added);
        cluster.Run("admin", "add-node", $"{added}", cluster.AddressOf(added), "--timeout", "60").AssertSucceeded();
        string file = Backup(cluster);
        Kill(cluster);

        using TestCluster restored = Create(after, replicas, cluster.Name);
        int[] groups = Restore(restored, file, "--new-members");

        Assert.All(groups.Where(g => g > 0).CountBy(g => g), g => Assert.Equal(replicas == 0 ? after : Math.Min(replicas, after), g.Value));
        AssertServes(restored, records);
    }

    [Fact]
    public async Task Backups_have_every_record_once_while_slots_move()
    {
        using TestCluster cluster = Create(nodes: 3);
        string records = await FillAsync(cluster);
        var moves = Task.Run(() =>
        {
            for (int i = 0; i < 8; i++)
            {
                cluster.Run("admin", "split", $"{(i % 4) + 1}").AssertSucceeded();
            }
        });
        var files = new List<string>();
        while (!moves.IsCompleted)
        {
            files.Add(Backup(cluster));
        }

        await moves;
        Kill(cluster);
        Assert.All(files, file => Assert.Equal(records, Sorted(cluster.Run("backup", "list", file, "kept/", "--json"))));
        Restore(cluster, files[files.Count / 2]);
        AssertServes(cluster, records);
    }

    [Fact]
    public async Task Only_a_backup_of_the_cluster_is_complete_if_no_node_has_every_group()
    {
        using TestCluster cluster = Create(nodes: 5, replicas: 3);
        string records = await FillAsync(cluster);
        string partial = Path.Combine(cluster.Root, "node5.tar.gz");
        ProcessResult ofNode = Eventually.Holds(
            () => cluster.Run("backup", "5", partial),
            r => r.ExitCode == 0 && r.Errors.Contains("is partial", StringComparison.Ordinal),
            TimeSpan.FromSeconds(60),
            cluster.Logs
        );
        Assert.Contains("--cluster", ofNode.Errors, StringComparison.Ordinal);
        Assert.Contains("is partial", cluster.Run("backup", "list", partial).Errors, StringComparison.Ordinal);
        cluster.Run("admin", "snapshot", "5").AssertSucceeded();
        cluster[5].Kill();
        Assert.Equal(1, cluster.Run("restore", "5", partial, "--new-members").ExitCode);
        cluster.Run("restore", "5", partial).AssertSucceeded();
        string file = Backup(cluster);
        cluster.Start(5);
        cluster.WaitUntilHealthy();
        Kill(cluster);

        int[] groups = Restore(cluster, file);

        Assert.All(groups.Where(g => g > 0).CountBy(g => g), g => Assert.InRange(g.Value, 3, 4));
        AssertServes(cluster, records);
    }

    [Fact]
    public async Task Backups_restore_whole_transfers_while_one_group_is_split_and_merged()
    {
        using var cluster = new TestCluster();
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await using LatticeClient client = await LatticeClient.ConnectAsync(cluster.ClientOptions());
        var load = new TransferLoad(client, writers: 8);
        load.WaitForMore(100);
        var moves = Task.Run(() =>
        {
            for (int i = 0; i < 5; i++)
            {
                cluster.Run("admin", "split", "1", "--timeout", "60").AssertSucceeded();
                JsonElement groups = JsonElement
                    .Parse(cluster.Run("status", "--json").Output)
                    .GetProperty("placement")
                    .GetProperty("groups");
                JsonElement added = groups.EnumerateArray().Last(group => group.GetProperty("slots").GetInt32() > 0);
                cluster.Run("admin", "merge", $"{added.GetProperty("group")}", "1", "--timeout", "60").AssertSucceeded();
            }
        });
        var files = new List<string>();
        while (!moves.IsCompleted)
        {
            files.Add(Backup(cluster));
        }

        await Task.WhenAll(moves, load.StopAsync());
        Kill(cluster);

        Assert.True(files.Count >= 3);
        foreach (string file in files.Chunk((files.Count + 5) / 6).Select(chunk => chunk[0]))
        {
            using var restored = new TestCluster(nodes: 1, name: cluster.Name);
            Restore(restored, file, "--new-members");
            restored.StartAll();
            restored.WaitUntilHealthy();
            await using LatticeClient reader = await LatticeClient.ConnectAsync(restored.ClientOptions());
            List<long> balances = await reader
                .ScanPrefixAsync(TransferLoad.Prefix)
                .Select(r => long.Parse(r.Record.Text, provider: null))
                .ToListAsync();
            Assert.True(balances.Count > 2 && balances.Sum() == 0, string.Join(' ', balances));
        }
    }

    [Fact]
    public async Task A_backup_without_a_majority_needs_force_is_marked_and_does_not_count_as_the_last_one()
    {
        using TestCluster cluster = Create(nodes: 3);
        await FillAsync(cluster);
        cluster[2].Kill();
        cluster[3].Kill();
        string file = Path.Combine(cluster.Root, "alone.tar.gz");

        ProcessResult refused = cluster.Run("backup", "1", file, "--timeout", "3");
        Assert.Equal((2, false), (refused.ExitCode, File.Exists(file)));
        Assert.Contains("--force", refused.Errors, StringComparison.Ordinal);
        cluster.Run("backup", "1", file, "--timeout", "3", "--force").AssertSucceeded();

        ProcessResult verified = cluster.Run("backup", "verify", file, "--json");
        Assert.True(JsonElement.Parse(verified.Output).GetProperty("backup").GetProperty("mayBeOutdated").GetBoolean());
        Assert.Contains("may lack acknowledged writes", verified.Errors, StringComparison.Ordinal);
        Assert.DoesNotContain("lattice_backup_last_success_timestamp_seconds{", await cluster.MetricsOfAsync(1), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("[verification]\nenabled = false\n")]
    public async Task A_backup_takes_nothing_from_a_node_with_an_abandoned_history(string settings)
    {
        using var cluster = new TestCluster(shards: 4, extra: settings);
        string records = await FillAsync(cluster);
        string early = Backup(cluster);
        await GrowLogsAndTermsAsync(cluster);
        string abandoned = Backup(cluster);
        Kill(cluster);
        Restore(cluster, early);
        AssertServes(cluster, records);
        cluster[3].Kill();
        cluster.Run("restore", "3", abandoned, "--force").AssertSucceeded();
        cluster.Start(3);
        Eventually.Holds(
            () => cluster.Status(),
            status => status.Output.Contains("Node 3 cannot join", StringComparison.Ordinal),
            TimeSpan.FromSeconds(60),
            cluster.Logs
        );

        string ofCluster = Backup(cluster);

        string file = Path.Combine(cluster.Root, "node3.tar.gz");
        ProcessResult[] ofNode = [BackUpNodeThrough(1), BackUpNodeThrough(3)];

        Assert.True(cluster[3].WaitForExit(TimeSpan.FromSeconds(60)), cluster.Logs());
        Assert.Contains("later", cluster.Run("backup", "list", ofCluster, "later").Output, StringComparison.Ordinal);
        Assert.Equal(records, Sorted(cluster.Run("backup", "list", ofCluster, "kept/", "--json")));
        Assert.All(ofNode, result => Assert.Equal(2, result.ExitCode));
        Assert.False(File.Exists(file));

        ProcessResult BackUpNodeThrough(int node) =>
            cluster.Run("backup", "3", file, "--timeout", "5", "--endpoints", cluster.GatewayOf(node));
    }

    /// <summary>Changes every record and elects several leaders, so that the replicas look newer than restored ones.</summary>
    private static async Task GrowLogsAndTermsAsync(TestCluster cluster)
    {
        await using var store = await TestStore.ConnectAsync(cluster);
        for (int i = 0; i < 4 * Records; i++)
        {
            await store.PutAsync($"kept/{i % Records}", "abandoned");
        }

        for (int i = 0; i < 9; i++)
        {
            cluster.Run("admin", "transfer-leadership", $"{(i % 3) + 1}").AssertSucceeded();
        }
    }

    private static TestCluster Create(int nodes, int replicas = 0, string? name = null)
    {
        var cluster = new TestCluster(nodes, shards: 4, name: name);
        foreach (int node in cluster.Nodes.Where(_ => replicas > 0))
        {
            cluster.Set(node, "shards = 4", $"shards = 4\nreplicas = {replicas}");
        }

        return cluster;
    }

    private static async Task<string> FillAsync(TestCluster cluster)
    {
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await using var store = await TestStore.ConnectAsync(cluster);
        await Task.WhenAll(Enumerable.Range(0, Records).Select(i => store.PutAsync($"kept/{i}", Random.Shared.GetHexString(2000))));
        return Sorted(cluster.Run("scan", "kept/", "--json"));
    }

    private static string Backup(TestCluster cluster)
    {
        string file = Path.Combine(cluster.Root, $"{Guid.NewGuid():N}.tar.gz");
        cluster.Run("backup", "--cluster", file).AssertSucceeded();
        return file;
    }

    private static void Kill(TestCluster cluster)
    {
        foreach (int node in cluster.Nodes.Where(cluster.IsRunning))
        {
            cluster[node].Kill();
        }
    }

    /// <summary>Restores all nodes. Returns the group of each restored replica.</summary>
    private static int[] Restore(TestCluster cluster, string file, params string[] options) =>
        [
            .. cluster.Nodes.SelectMany(node =>
            {
                ProcessResult result = cluster.Run(["restore", $"{node}", file, "--json", .. options]);
                result.AssertSucceeded();
                return JsonElement.Parse(result.Output).GetProperty("groups").EnumerateArray().Select(group => group.GetInt32());
            }),
        ];

    private static void AssertServes(TestCluster cluster, string records)
    {
        cluster.StartAll();
        string status = cluster.WaitUntilHealthy().Output;
        Assert.Contains($"Quorum: {cluster.Nodes.Count}/{cluster.Nodes.Count}", status, StringComparison.Ordinal);
        Assert.Equal(records, Sorted(cluster.Run("scan", "kept/", "--json")));
        cluster.Run("put", "later", "value").AssertSucceeded();

        // Operations need the membership of Orleans, which still lists the former silos at first.
        cluster.Run("admin", "snapshot", "1", "--timeout", "60").AssertSucceeded();
    }

    private static string Sorted(ProcessResult result)
    {
        result.AssertSucceeded();
        string[] lines = result.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(Records, lines.Length);
        return string.Join('\n', lines.Order(StringComparer.Ordinal));
    }
}
