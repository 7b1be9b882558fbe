using Lattice.EndToEnd.Tests.Harness;
using Lattice.EndToEnd.Tests.Released;
using static Lattice.EndToEnd.Tests.Archives.ArchiveCommands;
using static Lattice.EndToEnd.Tests.Archives.StandbySites;

namespace Lattice.EndToEnd.Tests.Archives;

/// <summary>What a standby lives through before its promotion.</summary>
[Full(Part.Standby)]
public sealed class FollowingTests
{
    [Fact]
    public void A_standby_follows_a_forced_election_and_a_restore()
    {
        using var sites = new StandbySites(primaryNodes: 3, standbyNodes: 1);
        TestCluster west = sites.West;
        sites.East.StartAll();
        WaitForStandby(sites.East, west, DateTimeOffset.UtcNow);
        west[2].Kill();
        west[3].Kill();
        west.Succeed("admin", "transfer-leadership", "1", "--yes", "--timeout", "60");
        west.Succeed("put", "user/ada", "after the election");

        // The new timeline can restore only the moments after its first snapshot.
        west.WaitForArchive(DateTimeOffset.UtcNow);
        DateTimeOffset elected = DateTimeOffset.UtcNow;
        WaitForStandby(sites.East, west, elected);
        west.Succeed("put", "user/bob", "given up");
        WaitForStandby(sites.East, west, DateTimeOffset.UtcNow);

        west[1].Kill();
        west.Nodes.ToList().ForEach(node => west.Succeed("restore", $"{node}", "--at", Text(elected), "--new-members"));
        west.StartAll();
        west.WaitUntilHealthy(Deadline);
        west.Succeed("put", "user/cy", "after the restore");
        WaitForStandby(sites.East, west, DateTimeOffset.UtcNow);

        Assert.Contains("nothing is lost", sites.East.Succeed("admin", "promote"), StringComparison.Ordinal);
        Assert.Equal("user/ada\tafter the election\nuser/cy\tafter the restore\n", sites.East.Succeed("scan", "user/"));
    }

    [Fact]
    public void A_delayed_standby_refuses_a_moment_of_a_timeline_that_it_has_not_loaded()
    {
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 1);
        sites.East.Set(1, "delay_minutes = 0", "delay_minutes = 60");
        sites.West.WaitForArchive(DateTimeOffset.UtcNow);
        sites.East.StartAll();
        Eventually.Holds(() => sites.East.Run("status").ExitCode, code => code == 0, Deadline, sites.East.Logs);
        Kill(sites.West);
        sites.West.Succeed("restore", "1", "--at", "latest");
        sites.West.Start(1);
        sites.West.WaitUntilHealthy(Deadline);
        WaitForProblem(sites, "as old as its delay");
        DateTimeOffset moment = DateTimeOffset.UtcNow;
        sites.West.WaitForArchive(moment);

        ProcessResult refused = sites.East.Run("admin", "promote", "--yes", "--at", Text(moment));

        Assert.Matches("cannot reach that moment.*Nothing was promoted", refused.Errors);
        Assert.Contains("because of its delay", sites.East.Run("admin", "promote", "--yes").Errors, StringComparison.Ordinal);
        sites.West.Succeed("put", "still", "served");
    }

    [Fact]
    public void A_delayed_standby_can_be_promoted_as_soon_as_its_primary_has_a_history()
    {
        using var sites = new StandbySites(primaryNodes: 3, standbyNodes: 1, olderData: new ReleasedData("0.5.0"));
        TestCluster west = sites.West;
        sites.East.Set(1, "delay_minutes = 0", "delay_minutes = 60");
        sites.East.StartAll();
        WaitForProblem(sites, "would not notice a promotion");
        Assert.Contains("would not notice", sites.East.Run("admin", "promote", "--yes").Errors, StringComparison.Ordinal);

        Kill(west);
        west.StartAll();
        west.WaitUntilHealthy(Deadline);
        west.Succeed("admin", "finalize-upgrade", "--yes");
        Eventually.Holds(() => sites.East.Run("status").ExitCode, code => code == 0, Deadline, sites.East.Logs);
        west.Succeed("put", "user/ada", "before");
        string before = Text(DateTimeOffset.UtcNow);
        west.Succeed("delete", "user/ada");
        west.WaitForArchive(DateTimeOffset.UtcNow);

        sites.East.Succeed("admin", "promote", "--yes", "--at", before);
        Assert.Equal("user/ada\tbefore\n", sites.East.Succeed("scan", "user/"));
    }

    [Fact]
    public void A_standby_stops_at_a_feature_level_that_it_lacks_and_goes_on_after_its_update()
    {
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 1);
        sites.East.StartAll();
        sites.West.Start(1, LatticeBinary.Next);
        sites.West.WaitUntilHealthy(Deadline);
        WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);

        sites.West.Succeed("admin", "finalize-upgrade", "--yes");
        sites.West.Succeed("put", "late", "at the new level");
        WaitForProblem(sites, "Update this node");

        sites.East.Start(1, LatticeBinary.Next);
        WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);
        Assert.DoesNotContain("loads the snapshot", sites.East[1].Output, StringComparison.Ordinal);
        Assert.Contains("nothing is lost", sites.East.Succeed("admin", "promote"), StringComparison.Ordinal);
        Assert.Equal("late\tat the new level\n", sites.East.Succeed("scan", "late"));
    }

    [Fact]
    public void A_standby_with_a_full_disk_says_so_and_goes_on_when_there_is_room()
    {
        using var volume = new FullVolume();
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 1);
        volume.Mount(sites.East.DataOf(1), FailingCall.Write).ToList().ForEach(pair => sites.East.Variables[pair.Key] = pair.Value);
        sites.East.StartAll();
        WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);

        volume.Fill();
        sites.West.Succeed("put", "late", "while it was full");
        WaitForProblem(sites, "cannot follow");
        Assert.True(volume.Failures > 0);
        Assert.NotEqual(0, sites.East.Run("admin", "promote").ExitCode);
        sites.West.Succeed("put", "later", "after a failed promotion");
        volume.Free();

        WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);
        Assert.Contains("nothing is lost", sites.East.Succeed("admin", "promote"), StringComparison.Ordinal);
        Assert.Equal("late\twhile it was full\nlater\tafter a failed promotion\n", sites.East.Succeed("scan", "late"));
    }

    private static void WaitForProblem(StandbySites sites, string problem) =>
        Eventually.Holds(
            () => sites.East.Run("status"),
            status => status.ExitCode != 0 && status.Output.Contains(problem, StringComparison.Ordinal),
            Deadline,
            sites.East.Logs
        );
}
