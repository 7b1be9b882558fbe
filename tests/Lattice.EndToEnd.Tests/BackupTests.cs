using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Lattice.EndToEnd.Tests.Harness;
using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests;

/// <summary>Backups are taken under load, restore nodes and whole clusters, and are always complete.</summary>
[Full(Part.Restore)]
public sealed class BackupTests(ITestOutputHelper output)
{
    private const int Writers = 32;

    [Fact]
    public async Task A_node_restored_from_a_backup_taken_under_load_catches_up_from_the_others()
    {
        using var cluster = new TestCluster();
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await using var store = await TestStore.ConnectAsync(cluster);
        await using var load = new WriteLoad(store, Writers);
        load.Start();
        load.WaitForMore(2_000);
        int node = cluster.LeaderOf();
        string file = Path.Combine(cluster.Root, "backups/node.tar.gz");

        cluster.Run("backup", $"{node}", file).AssertSucceeded();
        load.WaitForMore(1_000);
        ProcessResult whileRunning = cluster.Run("restore", $"{node}", file);
        cluster[node].Kill();
        cluster.Run("restore", $"{node}", file).AssertSucceeded();
        load.WaitForMore(1_000);
        cluster.Start(node);
        cluster.WaitUntilHealthy(TimeSpan.FromSeconds(60));

        await load.StopAsync();
        await load.VerifyAsync(store);
        await cluster.AssertStatesAreEqualAsync();
        Assert.NotEqual(0, whileRunning.ExitCode);
        Assert.Contains("is running", whileRunning.Errors, StringComparison.Ordinal);
        Eventually.Holds(
            cluster.Logs,
            logs => logs.Contains($"Node {node} came back without its data", StringComparison.Ordinal),
            TimeSpan.FromSeconds(60)
        );
        output.WriteLine($"longest pause {load.LongestGap.TotalMilliseconds:0} ms");
    }

    [Fact]
    [Promise]
    public async Task A_cluster_that_lost_everything_is_restored_from_its_newest_backup()
    {
        using var cluster = new TestCluster();
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        cluster.Run("put", "before", "1").AssertSucceeded();
        cluster.Run("backup", "1", FileOf(cluster, 1)).AssertSucceeded();
        cluster.Run("put", "between", "2").AssertSucceeded();
        cluster.Run("backup", "2", FileOf(cluster, 2)).AssertSucceeded();
        cluster.Run("backup", "3", FileOf(cluster, 3)).AssertSucceeded();
        long lost = Put(cluster, "after");
        foreach (int node in cluster.Nodes)
        {
            cluster[node].Kill();
            Directory.Delete(cluster.DataOf(node), recursive: true);
            cluster.Run("restore", $"{node}", FileOf(cluster, node)).AssertSucceeded();
        }

        cluster.StartAll();
        cluster.WaitUntilHealthy();

        Assert.Equal("1", cluster.Run("get", "before").Output);
        Assert.Equal("2", cluster.Run("get", "between").Output);
        Assert.Equal(1, cluster.Run("get", "after").ExitCode);
        Assert.True(Put(cluster, "restored") > lost, "A revision of the lost history was used again.");
        await cluster.AssertStatesAreEqualAsync();
    }

    [Fact]
    public void Restoring_a_backup_from_before_a_removal_works_as_restore_describes()
    {
        using var cluster = new TestCluster();
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        cluster.Run("put", "key", "value").AssertSucceeded();
        cluster.Run("backup", "1", FileOf(cluster, 1)).AssertSucceeded();
        cluster.Run("admin", "remove-node", "3", "--timeout", "30").AssertSucceeded();
        File.Delete(cluster.ConfigurationOf(3));
        cluster.Unlist(3);
        ProcessResult restored = null!;
        foreach (int node in cluster.Nodes)
        {
            cluster[node].Kill();
            Directory.Delete(cluster.DataOf(node), recursive: true);
            restored = cluster.Run("restore", $"{node}", FileOf(cluster, 1), "--force");
            restored.AssertSucceeded();
        }

        Assert.Contains("Members at that moment: node 1, node 2, node 3.", restored.Output, StringComparison.Ordinal);
        cluster.StartAll();
        foreach (string command in (string[])["admin transfer-leadership 2", "admin remove-node 3"])
        {
            Assert.Contains($"'lattice {command}'", restored.Output, StringComparison.Ordinal);
            ProcessResult result = cluster.RunWithInput("yes\n"u8.ToArray(), [.. command.Split(' '), "--timeout", "60"]);
            Assert.True(result.ExitCode == 0, $"{result}\n{cluster.Logs()}");
        }

        cluster.WaitUntilHealthy(TimeSpan.FromSeconds(60));
        Assert.Equal("value", cluster.Run("get", "key").Output);
    }

    [Fact]
    public void Standard_tools_open_a_backup_and_any_damage_is_found_before_any_change()
    {
        using var cluster = new TestCluster(nodes: 1);
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        cluster.Run("put", "key", "value").AssertSucceeded();
        string file = FileOf(cluster, 1);
        cluster.Run("backup", "1", file).AssertSucceeded();
        string unpacked = Directory.CreateDirectory(Path.Combine(cluster.Root, "unpacked")).FullName;
        ProcessResult.OfTool("tar", "-xzf", file, "-C", unpacked).AssertSucceeded();
        ProcessResult.OfTool("sh", "-c", $"cd '{unpacked}' && sha256sum -c SHA256SUMS").AssertSucceeded();
        cluster.Run("backup", "verify", file).AssertSucceeded();
        cluster[1].Kill();
        string[] before =
        [
            .. Directory.GetFileSystemEntries(Path.Combine(cluster.Root, "var/lib/lattice"), "node-1*", SearchOption.AllDirectories),
        ];

        byte[] sound = File.ReadAllBytes(file);
        foreach (int at in Enumerable.Range(0, 16).Select(i => (i * (sound.Length - 1) / 15)))
        {
            byte[] damaged = [.. sound];
            damaged[at] ^= 0x40;
            File.WriteAllBytes(file, damaged);
            IsRefusedOrEqual(cluster, file, $"byte {at}");
        }

        foreach (
            int length in Enumerable
                .Range(0, 10)
                .Select(i => i * sound.Length / 10)
                .Concat(Enumerable.Range(1, 9).Select(missing => sound.Length - missing))
        )
        {
            File.WriteAllBytes(file, sound.AsSpan(0, length));
            ProcessResult result = cluster.Run("restore", "1", file);
            Assert.True(
                result.ExitCode == 1 && result.Errors.Contains("Nothing was changed", StringComparison.Ordinal),
                $"cut to {length}: {result}"
            );
        }

        string[] after =
        [
            .. Directory.GetFileSystemEntries(Path.Combine(cluster.Root, "var/lib/lattice"), "node-1*", SearchOption.AllDirectories),
        ];
        Assert.Equal(before.AsEnumerable(), after);
    }

    [Fact]
    public async Task The_backup_history_survives_a_restart()
    {
        const string Metric = "lattice_backup_last_success_timestamp_seconds";
        using var cluster = new TestCluster(nodes: 1);
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        cluster.Run("put", "key", "value").AssertSucceeded();
        Assert.DoesNotContain($"\n{Metric}", await cluster.MetricsOfAsync(1), StringComparison.Ordinal);
        long before = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        cluster.Run("backup", "1", FileOf(cluster, 1)).AssertSucceeded();

        ProcessResult listed = Eventually.Holds(
            () => cluster.Run("admin", "operations", "--json"),
            r => r.Output.Contains("\"done\"", StringComparison.Ordinal),
            TimeSpan.FromSeconds(20),
            cluster.Logs
        );
        JsonElement operation = JsonElement.Parse(listed.Output).GetProperty("operations")[0];
        Assert.Equal(("backup 1", "done"), (operation.GetProperty("operation").GetString(), operation.GetProperty("state").GetString()));
        Assert.Contains('@', operation.GetProperty("who").GetString()!);
        Assert.True(long.Parse(operation.GetProperty("facts").GetProperty("bytes").GetString()!, CultureInfo.InvariantCulture) > 0);
        ProcessResult audit = cluster.Run("admin", "audit");
        Assert.Contains("backup 1  began", audit.Output, StringComparison.Ordinal);
        Assert.Contains("backup 1  done", audit.Output, StringComparison.Ordinal);

        cluster[1].Terminate();
        cluster.Start(1);
        cluster.WaitUntilHealthy();
        Match told = Regex.Match(
            await cluster.MetricsOfAsync(1),
            $@"\n{Metric}(\{{[^}}]*\}})? (?<at>[0-9.e+]+)",
            RegexOptions.ExplicitCapture,
            TimeSpan.FromSeconds(1)
        );
        Assert.True(told.Success);
        Assert.InRange(
            double.Parse(told.Groups["at"].Value, CultureInfo.InvariantCulture),
            before,
            DateTimeOffset.UtcNow.ToUnixTimeSeconds()
        );
    }

    [Fact]
    public void A_backup_of_another_node_is_restored_only_on_request()
    {
        using var cluster = new TestCluster();
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        cluster.Run("put", "key", "value").AssertSucceeded();
        cluster.Run("backup", "1", FileOf(cluster, 1)).AssertSucceeded();
        cluster[2].Kill();

        ProcessResult refused = cluster.Run("restore", "2", FileOf(cluster, 1));
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("--force", refused.Errors, StringComparison.Ordinal);
        cluster.Run("restore", "2", FileOf(cluster, 1), "--force").AssertSucceeded();
        cluster.Start(2);
        cluster.WaitUntilHealthy();
        Assert.Equal("value", cluster.Run("get", "key").Output);
    }

    [Fact]
    public void A_node_with_a_volume_of_its_own_is_restored_twice_and_keeps_its_former_data_there()
    {
        using var cluster = new TestCluster(nodes: 1);
        string data = Directory.CreateDirectory(cluster.DataOf(1)).FullName;
        ProcessResult.OfTool("mount", "-t", "tmpfs", "-o", "size=2g", "none", data).AssertSucceeded();
        try
        {
            Directory.CreateDirectory(Path.Combine(data, "lost+found"));
            cluster.StartAll();
            cluster.WaitUntilHealthy();
            cluster.Run("put", "order", "paid").AssertSucceeded();
            cluster.Run("backup", "1", FileOf(cluster, 1)).AssertSucceeded();
            cluster.Run("delete", "order").AssertSucceeded();
            cluster[1].Terminate();

            cluster.Run("restore", "1", FileOf(cluster, 1)).AssertSucceeded();
            cluster.Run("restore", "1", FileOf(cluster, 1)).AssertSucceeded();

            cluster.Start(1);
            cluster.WaitUntilHealthy();
            Assert.Equal("paid", cluster.Run("get", "order").Output.Trim());
            Assert.Single(Directory.GetDirectories(data, "before-restore-*"), kept => File.Exists(Path.Combine(kept, "identity")));
        }
        finally
        {
            ProcessResult.OfTool("umount", "--lazy", data);
        }
    }

    [Fact]
    public void A_leased_record_is_listed_in_a_backup_but_not_restored_into_a_running_cluster()
    {
        using var cluster = new TestCluster(nodes: 1);
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        string lease = cluster.Run("lease", "grant", "600").Output.Trim();
        cluster.Run("put", "services/web", "10.0.0.1", "--lease", lease).AssertSucceeded();
        cluster.Run("put", "services/settings", "x").AssertSucceeded();
        cluster.Run("backup", "1", FileOf(cluster, 1)).AssertSucceeded();
        cluster.Run("lease", "revoke", lease).AssertSucceeded();

        ProcessResult restored = cluster.Run("restore", "prefix", "services/", FileOf(cluster, 1), "--yes");

        Assert.Equal(("restored 1 record\n", 1), (restored.Output, cluster.Run("get", "services/web").ExitCode));
        Assert.Contains("services/web", cluster.Run("backup", "list", FileOf(cluster, 1)).Output, StringComparison.Ordinal);
    }

    [Fact]
    public void Data_left_by_an_interrupted_restore_is_kept()
    {
        using var cluster = new TestCluster(nodes: 1);
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        cluster.Run("put", "key", "value").AssertSucceeded();
        cluster.Run("backup", "1", FileOf(cluster, 1)).AssertSucceeded();
        cluster[1].Kill();

        // Simulates a crash after the directories were swapped and before the next step.
        string left = cluster.DataOf(1) + ".restoring";
        Directory.CreateDirectory(left);
        File.WriteAllText(Path.Combine(left, "LOCK"), "");
        File.WriteAllText(Path.Combine(left, "former"), "data");
        cluster.Run("restore", "1", FileOf(cluster, 1)).AssertSucceeded();

        string[] kept = Directory.GetDirectories(Path.GetDirectoryName(left)!, "node-1.before-restore-*");
        Assert.Equal(2, kept.Length);
        Assert.Single(kept, d => File.Exists(Path.Combine(d, "former")));
    }

    [Fact]
    public void The_data_directory_is_private_whether_a_node_or_a_restore_created_it()
    {
        using var cluster = new TestCluster(nodes: 1);
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        Assert.Equal("750", ModeOf(cluster.DataOf(1)));
        cluster.Run("backup", "1", FileOf(cluster, 1)).AssertSucceeded();
        cluster[1].Kill();
        Directory.Delete(cluster.DataOf(1), recursive: true);
        ProcessResult.OfTool("chmod", "755", Path.GetDirectoryName(cluster.DataOf(1))!).AssertSucceeded();
        cluster.Run("restore", "1", FileOf(cluster, 1)).AssertSucceeded();
        Assert.Equal("750", ModeOf(cluster.DataOf(1)));
    }

    [Fact]
    public void Only_one_of_two_concurrent_restores_into_a_directory_succeeds()
    {
        using var cluster = new TestCluster(nodes: 1);
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        cluster.Run("put", "key", "value").AssertSucceeded();
        cluster.Run("backup", "1", FileOf(cluster, 1)).AssertSucceeded();
        cluster[1].Kill();

        // Suspends the first restore while it runs; retries if it completed too early.
        ProcessResult both = ProcessResult.OfTool(
            "bash",
            "-c",
            $$"""
            export LATTICE_ROOT='{{cluster.Root}}'
            restore=('{{LatticeBinary.Path}}' restore 1 '{{FileOf(cluster, 1)}}')
            cd '{{Path.GetDirectoryName(cluster.DataOf(1))}}'
            while :; do
                rm -rf node-1
                "${restore[@]}" & first=$!
                until [ -e node-1/LOCK ]; do kill -0 $first || exit; done
                kill -STOP $first
                [ -e node-1/snapshots ] || break
                kill -CONT $first; wait $first
            done
            "${restore[@]}"; echo "second: $?"
            kill -CONT $first; wait $first; echo "first: $?"
            tar -xOf '{{FileOf(cluster, 1)}}' --wildcards '*.snap' | cmp - node-1/snapshots/latest.snap && echo whole
            """
        );

        Assert.Contains("second: 1\n", both.Output, StringComparison.Ordinal);
        Assert.Contains("Node 1 is running, or another restore is in progress", both.Errors, StringComparison.Ordinal);
        Assert.EndsWith("first: 0\nwhole\n", both.Output, StringComparison.Ordinal);
    }

    private static string ModeOf(string path) => ProcessResult.OfTool("stat", "--format=%a", path).Output.Trim();

    /// <summary>Returns the revision.</summary>
    private static long Put(TestCluster cluster, string key)
    {
        ProcessResult put = cluster.Run("put", key, "value", "--json");
        put.AssertSucceeded();
        return JsonElement.Parse(put.Output).GetProperty("revision").GetInt64();
    }

    private static string FileOf(TestCluster cluster, int node) => Path.Combine(cluster.Root, $"backups/node{node}.tar.gz");

    // Some bytes in the headers of gzip and tar have no meaning.
    private static void IsRefusedOrEqual(TestCluster cluster, string file, string what)
    {
        ProcessResult result = cluster.Run("backup", "verify", file);
        bool isHarmless = result.ExitCode == 0 && ProcessResult.OfTool("sh", "-c", $"tar -xzOf '{file}' SHA256SUMS").ExitCode == 0;
        Assert.True(
            isHarmless || (result.ExitCode == 1 && result.Errors.Contains("cannot be used", StringComparison.Ordinal)),
            $"{what}: {result}"
        );
    }
}
