using System.Text;
using Lattice.Client;
using Lattice.EndToEnd.Tests.Archives;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Mirrors;

/// <summary>A mirror of plain records, through the faults of its parts. A reader checks that it sees only whole transfers.</summary>
[Full(Part.Mirror)]
public sealed class MirrorFaultTests(PrivatePostgreSql server) : IClassFixture<PrivatePostgreSql>
{
    private const string Prefix = "bank/";
    private const int Accounts = 50;

    [Fact]
    public async Task The_mirror_equals_the_cluster_after_kills_of_mirror_database_and_leader()
    {
        using TestCluster cluster = Started(new TestCluster(shards: 1));
        await using LatticeClient client = await LatticeClient.ConnectAsync(cluster.ClientOptions());
        using var mirror = new TestMirror(server, cluster, "--prefix", Prefix);
        await using (Repeated transfers = Transfers(client))
        {
            await transfers.WaitForMoreAsync(100);
            NodeProcess first = mirror.Start();
            mirror.WaitUntilComplete("bank");
            await using Repeated reader = Reader(mirror);
            NodeProcess second = mirror.Start();
            Eventually.Holds(
                () => second.Output,
                log => log.Contains("Another process writes", StringComparison.Ordinal),
                TestMirror.Timeout
            );

            foreach (Action fault in (Action[])[first.Kill, RestartDatabase, () => cluster.KillLeader()])
            {
                fault();
                await transfers.WaitForMoreAsync(300);
                mirror.WaitUntilComplete("bank");
                await reader.WaitForMoreAsync(10);
            }

            mirror.Verify().AssertSucceeded();
        }

        await mirror.AssertHasRecordsAsync(client, Prefix);

        // Only the first start had to copy.
        Assert.Equal(2, mirror.Log.Split("The tables are complete").Length);
    }

    [Fact]
    public async Task After_an_absence_beyond_the_kept_changes_only_the_changed_rows_are_written()
    {
        using TestCluster cluster = Started(new TestCluster(nodes: 1, shards: 1, extra: "[storage]\nkeep_changes_mb = 1"));
        await using LatticeClient client = await LatticeClient.ConnectAsync(cluster.ClientOptions());
        await Task.WhenAll(Enumerable.Range(0, 12_000).Select(n => client.PutAsync($"{Prefix}idle/{n}", "0")));
        using var mirror = new TestMirror(server, cluster, "--prefix", Prefix);
        NodeProcess away = mirror.Start();
        mirror.WaitUntilComplete("bank");
        away.Kill();
        WatchToken position = await client.GetWatchTokenAsync(KeyRange.Prefix(Prefix));

        await client.PutAsync($"{Prefix}idle/1", "0");
        await client.DeleteAsync($"{Prefix}idle/9999");
        await Eventually.HoldsAsync(OverflowAsync, hasExpired => hasExpired, TestMirror.Timeout, "the changes are dropped");
        mirror.Start();

        await mirror.AssertHasRecordsAsync(client, Prefix);
        Eventually.Holds(() => mirror.Log, log => log.Contains("has written or deleted: 2.", StringComparison.Ordinal), TestMirror.Timeout);

        async Task<bool> OverflowAsync()
        {
            await client.PutAsync($"{Prefix}large", new byte[500_000]);
            await client.DeleteAsync($"{Prefix}large");
            return await Record.ExceptionAsync(() => client.WatchAsync(Prefix, position).FirstAsync().AsTask())
                is LatticeWatchExpiredException;
        }
    }

    [Fact]
    public async Task The_mirror_follows_expiry_a_split_and_a_restore()
    {
        using TestCluster cluster = Started(new TestCluster(nodes: 1, shards: 1));
        await using LatticeClient client = await LatticeClient.ConnectAsync(cluster.ClientOptions());
        using var mirror = new TestMirror(server, cluster, "--prefix", Prefix);
        mirror.Start();
        await client.PutAsync($"{Prefix}brief", "0", TimeSpan.FromHours(1));
        await client.PutAsync($"{Prefix}renewed", "0", TimeSpan.FromHours(1));
        mirror.WaitUntilComplete("bank");
        Assert.Equal("2", mirror.Query("select count(expires_at) from bank.records"));

        await client.ExpireAsync($"{Prefix}renewed", timeToLive: null);
        await client.ExpireAsync($"{Prefix}brief", TimeSpan.FromMilliseconds(1));
        Eventually.Holds(() => mirror.Query("select name, expires_at from bank.records"), rows => rows == "renewed|", TestMirror.Timeout);

        string backup = Path.Combine(cluster.Root, "backup.tar.gz");
        await using (Repeated transfers = Transfers(client))
        {
            await transfers.WaitForMoreAsync(100);
            cluster.Succeed("backup", "--cluster", backup);
            cluster.Succeed("admin", "split", "1");
            await transfers.WaitForMoreAsync(300);
            mirror.Verify().AssertSucceeded();
        }

        await client.PutAsync($"{Prefix}undone", "0");
        await mirror.AssertHasRecordsAsync(client, Prefix);

        await using Repeated reader = Reader(mirror);
        cluster[1].Kill();
        cluster.Succeed("restore", "1", backup);
        Started(cluster);

        await using LatticeClient restored = await LatticeClient.ConnectAsync(cluster.ClientOptions());
        await mirror.AssertHasRecordsAsync(restored, Prefix);
        Assert.Null(await restored.GetAsync($"{Prefix}undone"));
    }

    [Fact]
    public async Task The_mirror_follows_a_promotion()
    {
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 1);
        sites.East.StartAll();
        var options = new LatticeClientOptions { ClusterName = sites.West.Name };
        sites.West.Gateways.Concat(sites.East.Gateways).ToList().ForEach(options.Gateways.Add);
        await using LatticeClient client = await LatticeClient.ConnectAsync(options);
        using var mirror = new TestMirror(server, sites.West, "--prefix", Prefix);
        mirror.Start("--endpoints", string.Join(',', options.Gateways));
        await client.PutAsync($"{Prefix}before", "1");
        mirror.WaitUntilComplete("bank");
        StandbySites.WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);

        sites.East.Succeed("admin", "promote");
        sites.East.Succeed("put", $"{Prefix}after", "2");

        await mirror.AssertHasRecordsAsync(client, Prefix);
        Assert.Equal("3", mirror.Query("select sum(value::int) from bank.records"));
    }

    [Fact]
    public async Task Tables_that_are_restored_under_a_running_mirror_get_the_later_changes_again()
    {
        using TestCluster cluster = Started(new TestCluster(nodes: 1, shards: 1));
        await using LatticeClient client = await LatticeClient.ConnectAsync(cluster.ClientOptions());
        await client.PutAsync($"{Prefix}deleted", "1");
        using var mirror = new TestMirror(server, cluster, "--prefix", Prefix);
        mirror.Start();
        mirror.WaitUntilComplete("bank");
        mirror.Verify().AssertSucceeded();
        mirror.Query("create table saved_rows as table bank.records; create table saved_status as table bank.mirror_status");
        await client.DeleteAsync($"{Prefix}deleted");
        await client.PutAsync($"{Prefix}new", "2");
        mirror.WaitUntilComplete("bank");

        mirror.Query(
            "delete from bank.mirror_status; insert into bank.mirror_status table saved_status; "
                + "delete from bank.records; insert into bank.records table saved_rows"
        );

        mirror.WaitUntilComplete("bank");
        Assert.Equal("new", mirror.Query("select name from bank.records"));
    }

    [Fact]
    public async Task Rows_that_were_changed_by_hand_are_repaired_and_reported()
    {
        using TestCluster cluster = Started(new TestCluster(nodes: 1, shards: 2));
        await using LatticeClient client = await LatticeClient.ConnectAsync(cluster.ClientOptions());
        await Task.WhenAll(Enumerable.Range(0, 10).Select(n => client.PutAsync($"{Prefix}{n}", $"{n}")));
        using var mirror = new TestMirror(server, cluster, "--prefix", Prefix);
        Assert.Contains("no mirror", mirror.Verify().Errors, StringComparison.Ordinal);
        NodeProcess running = mirror.Start("--name", "reports");
        mirror.WaitUntilComplete("bank");
        Assert.Equal("Every row matches the cluster.\n", mirror.Verify().Output);

        mirror.Query("update bank.records set value = '99' where name = '1'");
        mirror.Query("delete from bank.records where name = '2'");
        mirror.Query("insert into bank.records (name, revision, key) values ('stray', 1, 'zzz')");
        ProcessResult found = mirror.Verify("--json");

        Assert.Equal((1, """{"differences":3,"differentKey":"bank/1","keptAsBytes":0}"""), (found.ExitCode, found.Output.Trim()));
        await mirror.AssertHasRecordsAsync(client, Prefix);
        Eventually.Holds(
            () => cluster.Status().Output,
            status => status.Contains("were repaired: 3", StringComparison.Ordinal),
            TestMirror.Timeout
        );
        await Eventually.HoldsAsync(() => cluster.MetricsOfAsync(1), HasDifferences, TestMirror.Timeout, "the metric of the mirror");
        string metrics = await cluster.MetricsOfAsync(1);
        Assert.All(["lag_seconds", "match_age_seconds", "rows_as_bytes"], name =>
            Assert.Contains($"# TYPE lattice_mirror_{name} gauge", metrics, StringComparison.Ordinal)
        );

        // Without a writer, the command does its work.
        running.Terminate();
        mirror.Query("drop table bank.records");
        Assert.Equal((0, 0), (running.ExitCode, mirror.Verify().ExitCode));
        Assert.Equal("45", mirror.Query("select sum(value::int) from bank.records"));

        mirror.Query("truncate bank.records");
        mirror.Start();
        Eventually.Holds(() => mirror.Query("select count(*) from bank.records"), count => count == "10", TestMirror.Timeout);

        static bool HasDifferences(string metrics) =>
            metrics
                .Split('\n')
                .Any(line =>
                    line.StartsWith("lattice_mirror_differences{", StringComparison.Ordinal)
                    && line.Contains("\"reports\"} 3", StringComparison.Ordinal)
                );
    }

    [Fact]
    public async Task Values_that_jsonb_cannot_hold_stop_nothing_and_a_wrong_target_is_refused()
    {
        using TestCluster cluster = Started(new TestCluster(nodes: 1));
        await using LatticeClient client = await LatticeClient.ConnectAsync(cluster.ClientOptions());
        string[] values = ["\"\\u0000\"", "\"\\ud800\"", "1e999999", "text", "", new string('[', 100_000) + new string(']', 100_000)];
        await Task.WhenAll(values.Select((value, n) => client.PutAsync($"{Prefix}{n}", value)));
        await client.PutAsync((byte[])[.. Encoding.UTF8.GetBytes($"{Prefix}'); drop table x; --"), 0, 0xFF], "\"\\\\u0000\""u8.ToArray());
        using var mirror = new TestMirror(server, cluster, "--prefix", Prefix);
        mirror.Start();
        mirror.WaitUntilComplete("bank");

        Assert.Contains("jsonb cannot hold: 6.", mirror.Verify().Output, StringComparison.Ordinal);
        Assert.Equal(
            "'); drop table x; --\uFFFD\uFFFD|\\u0000",
            mirror.Query("select name, value #>> '{}' from bank.records where bytes is null")
        );
        Assert.Equal("text", mirror.Query("select convert_from(bytes, 'UTF8') from bank.records where name = '3'"));
        AssertRefused("has the mirror of the prefix bank/", "bank", "--to", mirror.Database);
        AssertRefused("does not exist", "bank", "--to", $"{mirror.Database};Database=missing");
        AssertRefused("takes no URL", "bank", "--to", "postgres://ada:secret@127.0.0.1/shop");
        AssertRefused("takes no URL", "bank", "--to", "host=127.0.0.1 dbname=shop password=secret");
        AssertRefused("--schema", "bank", "--to", mirror.Database, "--schema", "a\"b");
        AssertRefused("--prefix", "--to", mirror.Database);

        void AssertRefused(string cause, params string[] arguments)
        {
            ProcessResult result = cluster.Run(["mirror", "run", .. arguments]);
            Assert.True(result.ExitCode != 0 && result.Errors.Contains(cause, StringComparison.Ordinal), result.ToString());
            Assert.DoesNotContain("secret", result.Errors, StringComparison.Ordinal);
        }
    }

    private static TestCluster Started(TestCluster cluster)
    {
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        return cluster;
    }

    private static Repeated Transfers(ILatticeClient client) =>
        new(
            async () =>
            {
                int from = Random.Shared.Next(Accounts);
                int to = (from + Random.Shared.Next(1, Accounts)) % Accounts;
                LatticeTransaction transfer = client.Transaction().Increment($"{Prefix}{from}", -7).Increment($"{Prefix}{to}", 7);
                return await Record.ExceptionAsync(() => transfer.CommitAsync()) is null;
            },
            loops: 4
        );

    private static Repeated Reader(TestMirror mirror) =>
        new(async () =>
        {
            await Task.Delay(TimeSpan.FromMilliseconds(20));
            string? sum = mirror.TryQuery("select sum(value::bigint) from bank.records");
            Assert.Equal("0", sum ?? "0");
            return sum is not null;
        });

    private void RestartDatabase()
    {
        server.Stop();
        server.Start();
    }
}
