using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;
using static Lattice.EndToEnd.Tests.Archives.ArchiveCommands;
using static Lattice.EndToEnd.Tests.Archives.StandbySites;

namespace Lattice.EndToEnd.Tests.Archives;

/// <summary>The ways in which both sites could come to serve.</summary>
[Full(Part.Standby)]
public sealed class SecondPrimaryTests : IDisposable
{
    private readonly StandbySites _sites = new(primaryNodes: 1, standbyNodes: 1);

    public SecondPrimaryTests()
    {
        // A standby can load the first snapshot a segment before a restore can use it.
        West.WaitForArchive(DateTimeOffset.UtcNow);
        East.StartAll();
        WaitForStandby(East, West, DateTimeOffset.UtcNow);
    }

    private TestCluster West => _sites.West;

    private TestCluster East => _sites.East;

    public void Dispose() => _sites.Dispose();

    [Fact]
    public async Task A_primary_that_was_restored_before_the_promotion_acknowledges_no_write()
    {
        Kill(West);
        West.Succeed("restore", "1", "--at", "latest");
        East.Succeed("admin", "promote", "--yes", "--timeout", "1");
        LatticeClientOptions options = West.ClientOptions();
        options.RequestTimeout = Deadline;
        await using var client = new LatticeClient(options);
        using var ended = new CancellationTokenSource();
        Task write = client.PutAsync("late", "", cancellation: ended.Token);

        NodeProcess restored = West.Start(1);

        Assert.True(restored.WaitForExit(Deadline), restored.Output);
        Assert.Equal(65, restored.ExitCode);
        Assert.Matches("is of a former primary.*Its restore did not know of that promotion", restored.Output);
        await ended.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => write);

        _sites.Follow(West, "east");
        West.Start(1);
        WaitForStandby(West, East, DateTimeOffset.UtcNow);
        West.Succeed("admin", "export-abandoned", "1");
    }

    [Fact]
    public void A_restore_after_the_loss_of_the_promoted_site_takes_its_place()
    {
        string before = PromoteEast();
        Kill(East);

        RestoreWestWithoutEast(before);
        West.Start(1);
        West.WaitUntilHealthy(Deadline);
        West.WaitForArchive(DateTimeOffset.UtcNow);

        NodeProcess returned = East.Start(1);
        Assert.True(returned.WaitForExit(Deadline), returned.Output);
        Assert.Contains("has the data of an abandoned history", returned.Output, StringComparison.Ordinal);
    }

    [Fact]
    public void A_restore_does_not_replace_a_promoted_site_without_an_archive_unasked()
    {
        DateTimeOffset before = DateTimeOffset.UtcNow;
        string backup = $"{_sites.KeyFile}.tar.gz";
        West.Succeed("backup", "1", backup);
        East.Set(1, $"target = \"{_sites.TargetOf("east")}\"\nkey_file = \"{_sites.KeyFile}\"\ninterval_seconds = 1", "");
        East.Start(1);
        WaitForStandby(East, West, before);
        East.Succeed("admin", "promote");
        Assert.True(West[1].WaitForExit(Deadline), West.Logs());

        AssertRestoreNeedsFlag("--at", Text(before), "--force");
        AssertRestoreNeedsFlag(backup, "--force");
        Assert.Empty(Directory.GetDirectories(West.Root, "*.before-restore-*", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task A_restore_makes_no_second_primary_unnoticed()
    {
        string before = PromoteEast();
        Assert.Contains("is the primary already", East.Succeed("admin", "promote"), StringComparison.Ordinal);

        // The seal names the other site's archive, and so does [standby].
        Assert.Contains("two sites would serve", West.Run("restore", "1", "--at", before).Errors, StringComparison.Ordinal);
        _sites.Follow(West, "east");
        Assert.Contains(
            "two sites would serve",
            West.Run("restore", "1", "--at", before, "--replace-promoted").Errors,
            StringComparison.Ordinal
        );

        Kill(East);
        RestoreWestWithoutEast(before);
        East.Start(1);
        East.WaitUntilHealthy(Deadline);
        East.WaitForArchive(DateTimeOffset.UtcNow);
        West.Start(1);

        TestCluster[] both = [West, East];
        Eventually.Holds(
            () => Array.ConvertAll(both, site => $"{site.Run("put", "tick", "")}{site.Run("status")}"),
            texts => texts.All(text => text.Contains("Two sites serve this cluster", StringComparison.Ordinal)),
            Deadline,
            () => West.Logs() + East.Logs()
        );
        Assert.Matches(@"(?m)^lattice_nodes_with_other_history\S* 1\b", await East.MetricsOfAsync(1));
    }

    [Fact]
    public async Task A_new_client_that_reaches_both_sites_does_not_write_to_a_former_primary_that_is_cut_off()
    {
        West.Set(1, $"target = \"{_sites.TargetOf("west")}", $"target = \"{_sites.TargetOf("west")}/missing");
        West.Start(1);
        West.WaitUntilHealthy(Deadline, "--ignore-archive");
        East.Succeed("admin", "promote", "--yes", "--timeout", "1");
        West.Succeed("put", "ignorant", "");
        Eventually.Holds(
            () => (string[])[West.Run("status").Output, West.Logs()],
            texts => texts.All(text => text.Contains("check that it was not promoted", StringComparison.Ordinal)),
            Deadline,
            West.Logs
        );
        Assert.Matches(@"(?m)^lattice_archive_failing\S* 1\b", await West.MetricsOfAsync(1));

        await using (LatticeClient client = await LatticeClient.ConnectAsync(_sites.OptionsOfBoth()))
        {
            await client.PutAsync("first", "write");
        }

        Assert.Equal("first\twrite\n", East.Succeed("scan", "first"));
        ProcessResult status = West.Run("status", "--endpoints", $"{West.GatewayOf(1)},{East.GatewayOf(1)}");
        Assert.Equal(1, status.ExitCode);
        Assert.Contains($"{West.GatewayOf(1)} still answer", status.Output, StringComparison.Ordinal);
    }

    /// <summary>Returns a moment before the promotion.</summary>
    private string PromoteEast()
    {
        DateTimeOffset before = DateTimeOffset.UtcNow;
        WaitForStandby(East, West, before);
        East.Succeed("admin", "promote");
        East.WaitForArchive(DateTimeOffset.UtcNow);
        Assert.True(West[1].WaitForExit(Deadline), West.Logs());
        return Text(before);
    }

    private void RestoreWestWithoutEast(string moment)
    {
        string archive = _sites.TargetOf("east");
        Directory.Move(archive, $"{archive}-away");
        AssertRestoreNeedsFlag("--at", moment);
        ProcessResult restored = West.Run("restore", "1", "--at", moment, "--replace-promoted");
        restored.AssertSucceeded();
        Assert.Single(restored.Errors.Split('\n'), line => line.Contains("was not checked", StringComparison.Ordinal));
        Directory.Move($"{archive}-away", archive);
    }

    private void AssertRestoreNeedsFlag(params string[] arguments)
    {
        ProcessResult refused = West.Run(["restore", "1", .. arguments]);
        Assert.NotEqual(0, refused.ExitCode);
        Assert.Contains("add --replace-promoted", refused.Errors, StringComparison.Ordinal);
    }
}
