using System.Text.Json;
using Lattice.EndToEnd.Tests.Harness;
using static Lattice.EndToEnd.Tests.Archives.ArchiveCommands;
using static Lattice.EndToEnd.Tests.Archives.StandbySites;
using static Lattice.EndToEnd.Tests.Released.ReleasedSites;

namespace Lattice.EndToEnd.Tests.Released;

/// <summary>The histories, timelines, receipts and standby of a release must work with this version.</summary>
[Full(Part.Upgrade)]
public sealed class ReleasedSitesTests
{
    public static TheoryData<string> Versions => ["0.6.0"];

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task A_cluster_keeps_its_history_and_nodes_of_an_ended_one_keep_their_writes(string version)
    {
        int[] absent = [2, 3];
        using ReleasedSites sites = Unpack(version);
        TestCluster cluster = sites.Primary;

        // Node 3 knows from its own files that its history has ended. Node 2 has yet to learn it.
        AssertStopsAndExportsItsWrite(cluster, 3);
        cluster.Start(1);
        Assert.Equal(sites.Facts.History, WaitForQuorum(cluster, "1/1"));
        AssertStopsAndExportsItsWrite(cluster, 2);

        foreach (int node in absent)
        {
            Directory.Delete(cluster.DataOf(node), recursive: true);
            cluster.Start(node);
        }

        Assert.Equal(sites.Facts.History, WaitForQuorum(cluster, "3/3"));
        AssertHasLatestRecords(cluster);
        await cluster.AssertStatesAreEqualAsync();
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public void Each_timeline_of_an_archive_restores_its_moments_and_the_last_one_is_continued(string version)
    {
        using ReleasedSites sites = Unpack(version);
        TestCluster cluster = sites.Primary;

        // Before the start, because a running node deletes the objects that are older than keep_days.
        foreach ((string stage, string moment) in sites.Facts.Moments)
        {
            string backup = Path.Combine(cluster.Root, $"{stage}.backup");
            cluster.Succeed("archive", "export", backup, "--at", moment);
            Assert.Contains($"stage\t{stage}\n", cluster.Succeed("backup", "list", backup), StringComparison.Ordinal);
        }

        string[] causes = CausesOfTimelines(cluster);
        Assert.Equal(3, causes.Length);
        cluster.Start(1);
        cluster.WaitForArchive(DateTimeOffset.UtcNow);

        Assert.Equal(causes, CausesOfTimelines(cluster));
        cluster.Succeed("archive", "verify");
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public void A_standby_goes_on_with_its_state_and_is_promoted(string version)
    {
        using ReleasedSites sites = Unpack(version);
        sites.Standby.StartAll();
        sites.Primary.Start(1);
        WaitForQuorum(sites.Primary, "1/1");
        sites.Primary.Succeed("put", "new", "after the upgrade");

        WaitForStandby(sites.Standby, sites.Primary, DateTimeOffset.UtcNow);

        Assert.DoesNotContain("loads the snapshot", sites.Standby[1].Output, StringComparison.Ordinal);
        Assert.Contains("nothing is lost", sites.Standby.Succeed("admin", "promote"), StringComparison.Ordinal);
        Assert.Equal("after the upgrade", sites.Standby.Succeed("get", "new"));
        AssertHasLatestRecords(sites.Standby);
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public void A_request_that_a_release_has_answered_gets_that_answer_again(string version)
    {
        using ReleasedSites sites = Unpack(version);
        sites.Receipts.SetClockOf(sites.Primary);

        sites.Primary.Start(1);
        WaitForQuorum(sites.Primary, "1/1");
        sites.Primary.WaitUntilListening(1);

        sites.Receipts.AssertRepetitionsAreNotExecuted();
    }

    private static ReleasedSites Unpack(string version)
    {
        var sites = new ReleasedSites(version);
        if (!sites.Exists)
        {
            using (sites)
            {
                sites.Create();
            }

            Assert.Fail($"The sites of version {version} were missing, and have been created. Commit the file.");
        }

        sites.Unpack();
        return sites;
    }

    private static void AssertStopsAndExportsItsWrite(TestCluster cluster, int node)
    {
        NodeProcess returned = cluster.Start(node);

        Assert.True(returned.WaitForExit(Deadline), returned.Output);
        Assert.Equal(DivergedNode.ExitCode, returned.ExitCode);
        Assert.Contains(cluster.Succeed("admin", "export-abandoned", $"{node}").TrimEnd().Split('\n'), IsAbandonedWrite);

        static bool IsAbandonedWrite(string line) =>
            JsonElement.Parse(line).TryGetProperty("value", out JsonElement value) && value.ValueEquals("abandoned");
    }

    private static void AssertHasLatestRecords(TestCluster cluster)
    {
        Assert.Equal("from the first primary", cluster.Succeed("get", "oldest"));
        Assert.Equal("latest", cluster.Succeed("get", "stage"));
        Assert.Equal("", cluster.Succeed("scan", "lost"));
    }

    private static string[] CausesOfTimelines(TestCluster cluster) =>
        [.. cluster.Succeed("archive", "list").TrimEnd().Split('\n').Skip(1).Select(row => row.Split(' ')[^1])];
}
