using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Lattice.Archive.Format;
using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;
using Lattice.Client;
using Lattice.Client.Core.Recipes;
using Lattice.Core.Consensus;
using Lattice.Core.Replay;
using Lattice.EndToEnd.Tests.Applications;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.TestApplication;
using Xunit.Abstractions;
using static Lattice.EndToEnd.Tests.Archives.ArchiveCommands;
using static Lattice.EndToEnd.Tests.Archives.StandbySites;

namespace Lattice.EndToEnd.Tests.Archives;

[Full(Part.Standby)]
public sealed class StandbyTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_planned_switch_and_the_way_back_lose_nothing_and_one_client_follows()
    {
        using var sites = new StandbySites(primaryNodes: 3, standbyNodes: 1);
        sites.Follow(sites.West, "east");
        sites.West.Nodes.ToList().ForEach(node => sites.West.Start(node));
        sites.West.WaitUntilHealthy(Deadline);
        sites.East.StartAll();
        await using LatticeClient client = await LatticeClient.ConnectAsync(sites.OptionsOfBoth());
        var load = new TransferLoad(client, writers: 4);
        load.WaitForMore(300);
        sites.West.Succeed("admin", "split", "1", "--timeout", "120");
        WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);
        AssertNothingToVerify(sites.East);
        ulong firstHistory = IClientHistory.Of(client).Id;

        Assert.Contains("nothing is lost", Promote(sites.East), StringComparison.Ordinal);
        load.WaitForMore(300);
        Assert.Contains("nothing is lost", Promote(sites.East), StringComparison.Ordinal);

        // The former primary becomes the standby by itself, and is promoted as soon as it has a snapshot.
        Eventually.Holds(
            () => NodesOf(sites.West),
            nodes => nodes.Count(n => n.GetProperty("promotable").GetBoolean()) == 3,
            Deadline,
            sites.West.Logs
        );
        Assert.Contains("nothing is lost", Promote(sites.West), StringComparison.Ordinal);
        load.WaitForMore(300);
        await load.StopAsync();

        // So the silos of applications go on.
        Assert.Contains(firstHistory, IClientHistory.Of(client).Kept!);
        foreach (var last in load.History.GroupBy(write => write.Key).Select(writes => writes.Last()))
        {
            Assert.Equal(last.Value, (await client.GetAsync(last.Key))?.Text);
        }

        Assert.All(load.History.GroupBy(write => write.Key), writes =>
            Assert.Equal(writes.Select(w => w.Revision).Order(), writes.Select(w => w.Revision))
        );
        sites.West.WaitUntilHealthy(Deadline);
        WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);
        Assert.Empty(Directory.GetDirectories(sites.East.DataOf(1), "abandoned-*"));
        Assert.NotEmpty(sites.West.Succeed("archive", "verify"));

        // As the chart's job calls it.
        string[] archives = ["--from", sites.TargetOf("east"), "--standby-source", sites.TargetOf("west"), "--key-file", sites.KeyFile];
        AssertNothingToVerify(sites.East, archives);

        // The source of a primary that has lost its archive is sealed.
        Kill(sites.West);
        Directory.Delete(sites.TargetOf("west"), recursive: true);
        Directory.CreateDirectory(sites.TargetOf("west"));
        Assert.Equal(1, sites.West.Run("archive", "verify").ExitCode);

        static void AssertNothingToVerify(TestCluster standby, params string[] options)
        {
            ProcessResult result = standby.Run(["archive", "verify", .. options]);
            result.AssertSucceeded();
            Assert.Contains("this site is a standby", result.Errors, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task After_a_disaster_an_application_and_etcds_keys_go_on_with_S3_tokens_and_TLS()
    {
        using var bucket = new BucketServer("s3");
        using var files = new SecurityFiles();
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 3, files.TokensAndTls, bucket.Target, site =>
        {
            bucket.Variables.ToList().ForEach(variable => site.Variables[variable.Key] = variable.Value);
            if (!File.Exists(files.OperatorTokenFile))
            {
                files.CreateOperatorToken(site);
            }
        });
        sites.East.StartAll();
        LatticeClientOptions options = sites.OptionsOfBoth();
        options.Token = sites.West.Succeed("token", "create", "shop", "--role", "write").Trim();
        options.Tls = new LatticeTls(files.PathOf("client.pem"), files.PathOf("client.key"), files.PathOf("ca.pem"));
        await using LatticeClient client = await LatticeClient.ConnectAsync(options);
        long etcdRevision = await client.Etcd.PutAsync("leader", "west"u8.ToArray());
        await using (var lost = new ApplicationProcesses(options))
        {
            await lost.StartAsync();
            await lost.Client.GetGrain<ILedgerGrain>(7).AppendAsync(1);
            WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);
            Kill(sites.West);
            Array.ForEach([0, 1], lost.Kill);
        }

        File.WriteAllText(files.PathOf("wrong.token"), "lat_wrong");
        Assert.Equal(77, sites.East.Run("status", "--token-file", files.PathOf("wrong.token")).ExitCode);
        ProcessResult declined = sites.East.RunWithInput("no\n"u8.ToArray(), "admin", "promote", "--timeout", "1");
        Assert.Matches("(?s)has every write that the primary has acknowledged until .*Not confirmed", declined.Errors);
        Assert.Contains("cannot know", Promote(sites.East, "--yes", "--timeout", "1"), StringComparison.Ordinal);

        await using var application = new ApplicationProcesses(options);
        await application.StartAsync();
        Assert.Equal(1, await application.Client.GetGrain<ILedgerGrain>(7).LastAsync());
        Assert.Equal("west", (await client.Etcd.GetAsync("leader"))?.Text);
        Assert.Empty(IClientHistory.Of(client).Kept!);
        Assert.True(await client.Etcd.PutAsync("leader", "east"u8.ToArray()) > etcdRevision + 1);

        NodeProcess returned = sites.West.Start(1);
        Assert.True(returned.WaitForExit(Deadline), returned.Output);
        Assert.Equal(65, returned.ExitCode);
        Assert.Contains("is of a former primary", returned.Output, StringComparison.Ordinal);
        Assert.Contains("a standby was promoted", sites.West.Run("restore", "1", "--at", "latest").Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_standby_says_why_it_serves_nothing_and_a_former_primary_keeps_what_only_it_has()
    {
        int http = Ports.Free();
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 1);
        File.AppendAllText(sites.East.ConfigurationOf(1), $"[http]\naddress = \"127.0.0.1:{http}\"\n");
        sites.East.Set(1, $"source = \"{sites.TargetOf("west")}", $"source = \"{sites.TargetOf("west")}/missing");
        sites.East.Start(1);
        Eventually.Holds(() => NodesOf(sites.East), nodes => nodes.Length == 1, Deadline, sites.East.Logs);
        Assert.Equal(2, sites.East.Run("status").ExitCode);
        sites.East.Set(1, "/missing", "");
        Assert.Contains("has not loaded its first snapshot", sites.East.Run("admin", "promote", "--yes").Errors, StringComparison.Ordinal);

        sites.East.Start(1);
        sites.West.Succeed("put", "kept", "by both");
        WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);
        sites.East.Start(1);
        WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);
        Assert.Contains("runs as a standby", sites.East.Run("stop", "1").Errors, StringComparison.Ordinal);
        Assert.DoesNotContain("loads the snapshot", sites.East[1].Output, StringComparison.Ordinal);
        Assert.Contains("are a standby", sites.East.Run("get", "kept", "--timeout", "1").Errors, StringComparison.Ordinal);
        LatticeClientOptions options = sites.East.ClientOptions();
        options.RequestTimeout = TimeSpan.FromSeconds(3);
        Exception refused = await Assert.ThrowsAsync<LatticeUnavailableException>(() => LatticeClient.ConnectAsync(options));
        Assert.Contains("belongs to a standby", refused.Message, StringComparison.Ordinal);
        using var browser = new HttpClient();
        using HttpResponseMessage answer = await browser.GetAsync(new Uri($"http://127.0.0.1:{http}/v1/records/kept"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, answer.StatusCode);
        Assert.Contains("belongs to a standby", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Contains("digests matched until", await browser.GetStringAsync(new Uri(sites.East.PageOf(1))), StringComparison.Ordinal);
        Assert.Equal(
            Telemetry.MetricsDocument.Kinds().Keys.Where(name => name.StartsWith("lattice_standby_", StringComparison.Ordinal)).Order(),
            Regex.Matches(await sites.East.MetricsOfAsync(1), @"(?m)^lattice_standby_\w+", default, Deadline).Select(m => m.Value).Order()
        );

        // The primary acknowledges a write while it cannot reach its archive, and is lost.
        sites.West.Set(1, $"target = \"{sites.TargetOf("west")}", $"target = \"{sites.TargetOf("west")}/missing");
        sites.West.Start(1);
        sites.West.WaitUntilHealthy(Deadline, "--ignore-archive");
        sites.West.Succeed("put", "late", "only in the west");
        Kill(sites.West);
        Promote(sites.East, "--yes", "--timeout", "1");
        sites.Follow(sites.West, "east");
        sites.West.Start(1);

        WaitForStandby(sites.West, sites.East, DateTimeOffset.UtcNow);
        Assert.Contains("keeps writes that the primary may lack", sites.West.Run("status").Output, StringComparison.Ordinal);
        byte[] exported = Encoding.UTF8.GetBytes(sites.West.Succeed("admin", "export-abandoned", "1"));
        Assert.Equal(1, sites.East.Run("get", "late").ExitCode);
        sites.East.RunWithInput(exported, "import", "-").AssertSucceeded();
        Assert.Equal("kept\tby both\n", sites.East.Succeed("scan", "kept"));
        Assert.Equal("late\tonly in the west\n", sites.East.Succeed("scan", "late"));
    }

    [Fact]
    public void A_standby_with_a_delay_is_promoted_to_the_moment_before_a_mistake()
    {
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 1);
        sites.East.Set(1, "delay_minutes = 0", "delay_minutes = 60");
        sites.West.WaitForArchive(DateTimeOffset.UtcNow);
        sites.East.StartAll();
        sites.West.Succeed("put", "user/ada", "before");
        string before = Text(DateTimeOffset.UtcNow);
        sites.West.Succeed("delete", "user/ada");
        sites.West.WaitForArchive(DateTimeOffset.UtcNow);
        Eventually.Holds(() => sites.East.Run("status").ExitCode, code => code == 0, Deadline, sites.East.Logs);

        Assert.Contains(
            "cannot go back",
            sites.East.Run("admin", "promote", "--at", "2020-01-01T00:00:00Z").Errors,
            StringComparison.Ordinal
        );
        Promote(sites.East, "--yes", "--at", before);

        Assert.Equal("user/ada\tbefore\n", sites.East.Succeed("scan", "user/"));
        Assert.True(sites.West[1].WaitForExit(Deadline), sites.West.Logs());
    }

    [Fact]
    public async Task A_digest_that_differs_halts_the_standby_with_a_report()
    {
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 1);
        sites.East.StartAll();
        WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);
        Kill(sites.West);

        await AppendAsync(sites, WithOtherDigest);

        Eventually.Holds(
            () => NodesOf(sites.East),
            nodes => nodes[0].GetProperty("phase").GetString() == "halted",
            Deadline,
            sites.East.Logs
        );
        sites.East.Start(1);
        Eventually.Holds(
            () => sites.East.Run("status").Output,
            text => text.Contains("has halted", StringComparison.Ordinal),
            Deadline,
            sites.East.Logs
        );
        Assert.Contains("digest", File.ReadAllText(Path.Combine(sites.East.DataOf(1), "standby-report.json")), StringComparison.Ordinal);
        Assert.Matches(@"(?m)^lattice_standby_failing\S* 1\b", await sites.East.MetricsOfAsync(1));
        Assert.Contains("can be promoted", sites.East.Run("admin", "promote", "--yes").Errors, StringComparison.Ordinal);
    }

    [Fact]
    public void A_former_primary_does_not_follow_the_archive_of_a_stray_cluster()
    {
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 1);
        sites.East.Set(1, $"source = \"{sites.TargetOf("west")}", "source = \"");
        sites.East.StartAll();
        sites.East.WaitForArchive(DateTimeOffset.UtcNow);
        Kill(sites.East);
        Directory.Delete(sites.East.DataOf(1), recursive: true);
        sites.East.Set(1, "source = \"", $"source = \"{sites.TargetOf("west")}");
        sites.East.Start(1);
        sites.Follow(sites.West, "east");
        sites.West.Start(1);
        WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);

        ProcessResult declined = sites.East.RunWithInput("no\n"u8.ToArray(), "admin", "promote");
        Assert.Matches("(?s)has the archive of another cluster.*Not confirmed", declined.Errors);
        Promote(sites.East, "--yes");

        const string Refusal = "does not have the archive of the cluster that has taken over";
        Eventually.Holds(
            () => sites.West.Run("status").Output,
            text => text.Contains(Refusal, StringComparison.Ordinal),
            Deadline,
            sites.West.Logs
        );
        Assert.Single(Directory.GetDirectories(sites.West.DataOf(1), "abandoned-*"));
    }

    [Fact]
    public void A_promotion_is_refused_until_the_standby_has_the_new_key_of_the_archive()
    {
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 1);
        string formerKey = $"{sites.KeyFile}.former";
        File.Copy(sites.KeyFile, formerKey);
        sites.East.Set(1, $"{sites.KeyFile}\"\ndelay", $"{formerKey}\"\ndelay");
        sites.East.StartAll();
        WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);
        File.WriteAllText(sites.KeyFile, $"{Convert.ToBase64String(RandomNumberGenerator.GetBytes(32))}\n{File.ReadAllText(formerKey)}");
        Eventually.Holds(
            () => $"{sites.West.Run("put", "late", "with the new key")}{sites.East.Run("status")}",
            text => text.Contains("Add the primary's key", StringComparison.Ordinal),
            Deadline,
            sites.East.Logs
        );

        Assert.Matches("Add the primary's key.*Nothing was promoted", sites.East.Run("admin", "promote", "--yes").Errors);

        File.Copy(sites.KeyFile, formerKey, overwrite: true);
        WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);
        Assert.Contains("nothing is lost", Promote(sites.East), StringComparison.Ordinal);
        Assert.Equal("late\twith the new key\n", sites.East.Succeed("scan", "late"));
    }

    [Fact]
    public async Task The_pause_of_an_earlier_attempt_is_no_confirmation()
    {
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 1);
        sites.East.StartAll();
        WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);
        Kill(sites.West);
        await AppendAsync(sites, last => last with { Entries = [], Marks = SegmentMarks.Paused });

        ProcessResult declined = sites.East.RunWithInput("no\n"u8.ToArray(), "admin", "promote", "--timeout", "1");

        Assert.Matches("(?s)The primary has not confirmed.*Later writes may be lost.*Not confirmed", declined.Errors);
    }

    [Fact]
    public async Task A_promotion_that_finds_the_archive_closed_asks_whether_the_primary_has_gone_on()
    {
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 1);
        sites.East.StartAll();
        WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);
        Kill(sites.West);
        await AppendAsync(sites, last => last with { Entries = [], Marks = SegmentMarks.Paused | SegmentMarks.Closed });

        ProcessResult declined = sites.East.RunWithInput("no\n"u8.ToArray(), "admin", "promote", "--timeout", "1");

        Assert.Matches("(?s)The primary has not confirmed.*Later writes may be lost.*Not confirmed", declined.Errors);
    }

    [Fact]
    public void The_demonstration_loses_a_site_and_takes_over()
    {
        ProcessResult demo = ProcessResult.OfTool(LatticeBinary.Path, "dev", "--demo-standby");

        output.WriteLine(demo.ToString());
        demo.AssertSucceeded();
        Assert.Matches("(?s)digests matched until.*killed all nodes.*writes again.*with all 1,000 records", demo.Output);
    }

    /// <summary>Adds a segment to the primary's archive, which is made from the last one.</summary>
    private static async Task AppendAsync(StandbySites sites, Func<Segment, Segment> change)
    {
        using IArchiveTarget target = TargetAddress.Open(sites.TargetOf("west"));
        var root = new ArchiveRoot(new ObjectStore(target, TimeProvider.System, default), () => ArchiveKeys.Load(sites.KeyFile));
        Timeline timeline = (await SourceSurvey.TakeAsync(root)).Current!;
        Segment last = await timeline.ReadAsync((await timeline.FindLastAsync())!.Value);
        Assert.True(await timeline.AppendAsync(change(last) with { Number = last.Number + 1 }));
    }

    private static Segment WithOtherDigest(Segment last)
    {
        LogPosition end = last.Ends[1];
        var entry = new ArchivedEntry(1, end with { Index = end.Index + 1 }, EntryKind.Noop, default, last.CompleteMs, Digest: 1);
        return last with { Entries = [entry], Ends = last.Ends.SetItem(1, entry.Position) };
    }

    private string Promote(TestCluster standby, params string[] options)
    {
        ProcessResult result = standby.Run(["admin", "promote", .. options]);
        output.WriteLine($"{result.Took.TotalSeconds:0.0} s: {result}");
        Assert.True(result.ExitCode == 0, $"{result}\n{standby.Logs()}");
        return result.Output;
    }
}
