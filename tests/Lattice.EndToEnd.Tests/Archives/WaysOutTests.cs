using System.Net;
using Lattice.Archive.Format;
using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;
using Lattice.Client;
using Lattice.Core.Consensus;
using Lattice.EndToEnd.Tests.Harness;
using static Lattice.EndToEnd.Tests.Archives.ArchiveCommands;
using static Lattice.EndToEnd.Tests.Archives.StandbySites;

namespace Lattice.EndToEnd.Tests.Archives;

/// <summary>A promotion on a bad day ends with one site that serves.</summary>
[Full(Part.Standby)]
public sealed class WaysOutTests
{
    [Fact]
    public async Task A_paused_primary_is_not_ready_and_one_command_lets_it_serve_without_its_archive()
    {
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 1);
        sites.West.WaitForArchive(DateTimeOffset.UtcNow);
        using (IArchiveTarget target = TargetAddress.Open(sites.TargetOf("west")))
        {
            await PauseAsync(sites, target);
        }

        Directory.Move(sites.TargetOf("west"), sites.TargetOf("lost"));

        using var probe = new HttpClient();
        using HttpResponseMessage ready = await probe.GetAsync(new Uri($"{sites.West.PageOf(1)}health/ready"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, ready.StatusCode);
        Assert.Contains("lattice admin resume", sites.West.Run("status").Output, StringComparison.Ordinal);
        Assert.Contains("Be sure that", sites.West.RunWithInput("no\n"u8.ToArray(), "admin", "resume").Errors, StringComparison.Ordinal);
        Assert.NotEqual(0, sites.West.Run("put", "key", "paused", "--timeout", "1").ExitCode);

        sites.West.Succeed("admin", "resume", "--yes");
        sites.West.Succeed("put", "key", "resumed");
    }

    [Fact]
    public async Task A_pause_that_an_operator_has_ended_confirms_no_later_promotion()
    {
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 1);
        sites.East.StartAll();
        WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);
        using (IArchiveTarget target = TargetAddress.Open(sites.TargetOf("west")))
        {
            // As a command does that is killed after the close.
            Timeline timeline = await PauseAsync(sites, target);
            Segment last = await timeline.ReadAsync((await timeline.FindLastAsync())!.Value);
            Assert.True(
                await timeline.AppendAsync(last with { Number = last.Number + 1, Entries = [], Marks = last.Marks | SegmentMarks.Closed })
            );
        }

        sites.West.Succeed("admin", "resume", "--yes");
        sites.West.Succeed("put", "late", "after the pause", "--timeout", "5");

        Eventually.Holds(() => sites.East.Run("admin", "promote").ExitCode, code => code == 0, Deadline, sites.East.Logs);
        Assert.Equal("late\tafter the pause\n", sites.East.Succeed("scan", "late"));
    }

    [Fact]
    public void A_standby_without_its_source_is_promoted_and_seals_the_source_when_that_returns()
    {
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 3);
        sites.East.StartAll();
        sites.West.Succeed("put", "kept", "by the standby");
        WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);
        Kill(sites.West);
        Directory.Move(sites.TargetOf("west"), sites.TargetOf("lost"));

        ProcessResult declined = sites.East.RunWithInput("no\n"u8.ToArray(), "admin", "promote", "--timeout", "1");
        Assert.Matches("(?s)can be promoted with what it has.*Not confirmed", declined.Errors);
        sites.East.Succeed("admin", "promote", "--yes", "--timeout", "1");

        Assert.Equal("kept\tby the standby\n", sites.East.Succeed("scan", "kept"));
        Assert.Contains("it has succeeded", sites.East.Run("admin", "promote", "--yes").Errors, StringComparison.Ordinal);

        Directory.Move(sites.TargetOf("lost"), sites.TargetOf("west"));
        NodeProcess returned = sites.West.Start(1);
        Assert.True(returned.WaitForExit(Deadline), sites.East.Logs());
        Assert.Contains("is of a former primary", returned.Output, StringComparison.Ordinal);
        sites.East.WaitUntilHealthy(Deadline);
    }

    [Fact]
    public void A_standby_that_shares_its_lost_bucket_continues_the_first_timeline_when_that_returns()
    {
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 1);
        sites.East.Set(1, $"target = \"{sites.TargetOf("east")}", $"target = \"{sites.TargetOf("west")}");
        sites.East.StartAll();
        WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);
        Kill(sites.West);
        Directory.Move(sites.TargetOf("west"), sites.TargetOf("lost"));
        sites.East.Succeed("admin", "promote", "--yes", "--timeout", "1");

        Directory.Move(sites.TargetOf("lost"), sites.TargetOf("west"));

        sites.East.WaitForArchive(DateTimeOffset.UtcNow);
        Assert.Contains("Cause: Gap", sites.East[1].Output, StringComparison.Ordinal);
    }

    [Fact]
    public void A_file_that_was_damaged_behind_the_caches_of_a_standby_is_found_before_the_primary_pauses()
    {
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 1);
        sites.East.StartAll();
        WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);
        foreach (string table in Directory.GetFiles(sites.East.DataOf(1), "*.sst", SearchOption.AllDirectories))
        {
            using var file = File.OpenHandle(table, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
            RandomAccess.Write(file, new byte[64], fileOffset: 20);
        }

        Assert.Matches("stored rows are damaged.*Nothing was promoted", sites.East.Run("admin", "promote", "--yes").Errors);

        sites.West.Succeed("put", "key", "still served");
    }

    [Fact]
    public void A_standby_without_its_membership_database_is_not_promoted()
    {
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 1);
        string database = $"Host=127.0.0.1;Port={Ports.Free()};Username=lattice";
        File.AppendAllText(sites.East.ConfigurationOf(1), $"[membership]\nprovider = \"postgresql\"\nconnection = \"{database}\"\n");
        sites.East.Start(1);
        Eventually.Holds(
            () => sites.East.Run("status").Output,
            text => text.Contains("would not start after a promotion. The membership database", StringComparison.Ordinal),
            Deadline,
            sites.East.Logs
        );

        Assert.Matches("membership database.*Nothing was promoted", sites.East.Run("admin", "promote", "--yes").Errors);
    }

    [Fact]
    public void A_former_primary_names_the_way_back_if_the_promoted_site_is_lost_before_its_archive_begins()
    {
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 1);
        sites.Follow(sites.West, "east");
        sites.West.Start(1);
        sites.East.Set(1, $"target = \"{sites.TargetOf("east")}", $"target = \"{sites.TargetOf("east")}/missing");
        sites.East.StartAll();
        sites.West.WaitUntilHealthy(Deadline);
        sites.West.Succeed("put", "kept", "by the archive");
        WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);
        sites.East.Succeed("admin", "promote", "--yes");
        Kill(sites.East);
        Eventually.Holds(
            () => sites.West.Run("status").Output,
            text => text.Contains("'lattice restore N --at latest --replace-promoted'", StringComparison.Ordinal),
            Deadline,
            sites.West.Logs
        );

        Kill(sites.West);
        sites.West.Succeed("restore", "1", "--at", "latest", "--replace-promoted");
        sites.West.Start(1);

        sites.West.WaitUntilHealthy(Deadline);
        Assert.Equal("kept\tby the archive\n", sites.West.Succeed("scan", "kept"));
    }

    [Fact]
    public void A_standby_is_promoted_although_its_source_never_answers()
    {
        using var bucket = new BucketServer("s3");
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 1, targets: bucket.Target, prepare: site =>
            bucket.Variables.ToList().ForEach(variable => site.Variables[variable.Key] = variable.Value)
        );
        sites.East.StartAll();
        sites.West.Succeed("put", "kept", "by the standby");
        WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);
        Kill(sites.West);
        bucket.Pause();

        Assert.Contains("Promoted", sites.East.Run("admin", "promote", "--yes").Output, StringComparison.Ordinal);

        Assert.Equal("kept\tby the standby\n", sites.East.Succeed("scan", "kept"));
    }

    [Fact]
    public async Task A_standby_whose_nodes_do_not_reach_each_other_is_refused_while_the_primary_goes_on()
    {
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 3);
        sites.East.Set(1, sites.East.AddressOf(3), $"127.0.0.1:{Ports.Free()}");
        sites.East.StartAll();
        WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);
        await using LatticeClient client = await sites.West.ConnectToOnlyAsync(1, Deadline);
        var load = new TransferLoad(client, writers: 1);

        ProcessResult refused = sites.East.Run("admin", "promote", "--yes");

        await load.StopAsync();
        Assert.Matches("Node 1 does not reach node 3.*Nothing was promoted", refused.Errors);
        Assert.DoesNotContain("The cluster pauses", sites.West[1].Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_primary_that_was_frozen_during_the_promotion_acknowledges_nothing()
    {
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 1);
        sites.East.StartAll();
        WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);
        await using LatticeClient client = await sites.West.ConnectToOnlyAsync(1, TimeSpan.FromSeconds(5));
        sites.West[1].Pause();
        sites.East.Succeed("admin", "promote", "--yes", "--timeout", "2");

        Task late = client.PutAsync("late", "only in the west");
        sites.West[1].Resume();

        await Assert.ThrowsAnyAsync<LatticeException>(() => late);
        Assert.True(sites.West[1].WaitForExit(Deadline), sites.West.Logs());
    }

    [Fact]
    public async Task Only_an_admin_promotes_and_the_node_goes_on_with_an_audit_entry_and_without_the_metrics_of_a_standby()
    {
        using var files = new SecurityFiles();
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 1, files.Tokens, prepare: site =>
        {
            if (!File.Exists(files.OperatorTokenFile))
            {
                files.CreateOperatorToken(site);
            }
        });
        string viewer = files.PathOf("viewer.token");
        File.WriteAllText(viewer, sites.West.Succeed("token", "create", "viewer", "--role", "read"));
        sites.East.StartAll();
        WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);

        Assert.Contains("Standby Status", sites.East.Run("status", "--token-file", viewer).Output, StringComparison.Ordinal);
        Assert.Equal(77, sites.East.Run("admin", "promote", "--yes", "--token-file", viewer).ExitCode);
        sites.West.Succeed("put", "key", "still served");
        sites.East.Succeed("admin", "promote");

        Eventually.Holds(
            () => sites.East.Run("admin", "audit").Output,
            audit => audit.Contains("promot", StringComparison.Ordinal),
            Deadline,
            sites.East.Logs
        );
        Assert.DoesNotContain("lattice_standby_", await sites.East.MetricsOfAsync(1), StringComparison.Ordinal);
    }

    [Fact]
    public void A_backup_on_a_standby_has_the_primarys_records_and_its_key()
    {
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 1);
        string backup = Path.Combine(sites.East.Root, "backup.tar.gz");
        sites.East.StartAll();
        sites.West.Succeed("put", "user/ada", "saved");
        WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);

        Assert.Contains("encrypted, written and checked", sites.East.Succeed("backup", "1", backup), StringComparison.Ordinal);

        sites.West.Succeed("delete", "user/ada");
        sites.West.Succeed("restore", "prefix", "user/", backup, "--yes");
        Assert.Equal("user/ada\tsaved\n", sites.West.Succeed("scan", "user/"));
    }

    /// <summary>Asks the primary to pause, and returns its timeline when it has confirmed.</summary>
    private static async Task<Timeline> PauseAsync(StandbySites sites, IArchiveTarget target)
    {
        var root = new ArchiveRoot(new ObjectStore(target, TimeProvider.System, default), () => ArchiveKeys.Load(sites.KeyFile));
        Timeline timeline = (await SourceSurvey.TakeAsync(root)).Current!;
        PromotionNotes notes = timeline.OpenNotes();
        await Eventually.HoldsAsync(RequestAsync, isWritten => isWritten, Deadline, "the request is the last note");
        await Eventually.HoldsAsync(notes.ReadAsync, note => note!.IsPaused, Deadline, "the primary confirms");
        return timeline;

        async Task<bool> RequestAsync()
        {
            await notes.ReadAsync();
            return await notes.TryAppendAsync(PromotionNote.RequestOf([new Member(1, Incarnation: 1)]));
        }
    }
}
