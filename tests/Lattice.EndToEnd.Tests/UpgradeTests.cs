using Lattice.Core.Upgrade;
using Lattice.EndToEnd.Tests.Applications;
using Lattice.EndToEnd.Tests.Archives;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.EndToEnd.Tests.Released;
using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests;

/// <summary>Two versions in one cluster, with real processes of both binaries: upgrade, downgrade and upgrade again, under load.</summary>
[Full(Part.Upgrade)]
public sealed class UpgradeTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    [Promise]
    public Task The_last_release_is_upgraded_while_its_clients_and_applications_work() =>
        UpgradeAsync(new FormerRelease("0.6.0"), level: 6);

    [Fact]
    public void A_cluster_below_level_6_names_the_remedy_and_is_raised_after_a_stop_without_a_gap_in_its_archive()
    {
        var release = new FormerRelease("0.6.0");
        using var folder = new TestFolder();
        string target = Directory.CreateDirectory(folder.File("archive")).FullName;
        string archive = ArchiveCommands.Settings(target, ArchiveCommands.WriteKey(folder.File("key")));
        using var cluster = new TestCluster(extra: archive, name: ReleasedData.ClusterName);
        new ReleasedData("0.5.0").Unpack(Path.GetDirectoryName(cluster.DataOf(1))!);
        cluster.StartAll(release.Binary);
        cluster.WaitUntilHealthy();
        cluster.WaitForArchive(DateTimeOffset.UtcNow);

        cluster[1].Terminate();
        NodeProcess upgraded = cluster.Start(1);
        Eventually.Holds(() => upgraded.Output, log => log.Contains("Stop all nodes, install this", StringComparison.Ordinal), Timeout);
        cluster.RunBinary(release.Binary, [], "put", "key", "of the older nodes", "--endpoints", cluster.GatewayOf(2)).AssertSucceeded();
        cluster.Nodes.ToList().ForEach(node => cluster[node].Terminate());
        cluster.StartAll();

        Assert.Matches("History: [0-9a-f]{16}", cluster.WaitUntilHealthy(Timeout, "--verbose").Output);
        Assert.Equal("of the older nodes", cluster.Succeed("get", "key"));
        cluster.WaitForArchive(DateTimeOffset.UtcNow);
        Assert.Matches(@"^Timeline.*\n1 .* yes +first\n$", cluster.Succeed("archive", "list"));
        cluster.Succeed("archive", "verify");
    }

    [Fact]
    public void The_command_of_the_last_release_gets_no_plain_backup_of_a_cluster_with_a_key()
    {
        using var folder = new TestFolder();
        using var cluster = new TestCluster(nodes: 1, $"[archive]\nkey_file = \"{ArchiveCommands.WriteKey(folder.File("key"))}\"");
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        string[] backup = ["backup", "1", folder.File("backup"), "--endpoints", cluster.GatewayOf(1)];

        ProcessResult refused = cluster.RunBinary(new FormerRelease("0.6.0").Binary, [], backup);

        Assert.Contains("The cluster has an encryption key", refused.Errors, StringComparison.Ordinal);
        Assert.False(File.Exists(folder.File("backup")));
        cluster.Succeed([.. backup, "--key-file", folder.File("key")]);
    }

    /// <summary>Once this version is released, it is too late to mend how it treats its successor.</summary>
    [Fact]
    public async Task This_version_can_be_upgraded_to_one_with_a_higher_feature_level()
    {
        using var cluster = new TestCluster();
        var upgrade = new RollingUpgrade(cluster, LatticeBinary.Path, LatticeBinary.Next, output);
        cluster.StartAll();
        cluster.WaitUntilHealthy();

        await UnderLoadAsync(cluster, works => upgrade.Run(FeatureLevels.Newest, FeatureLevels.Newest + 1, works));
        await cluster.AssertStatesAreEqualAsync();
    }

    private async Task UpgradeAsync(FormerRelease release, int level)
    {
        using var cluster = new TestCluster();
        var upgrade = new RollingUpgrade(cluster, release.Binary, LatticeBinary.Path, output);
        Assert.Equal(release.Version, upgrade.OlderVersion);
        cluster.StartAll(release.Binary);
        cluster.WaitUntilHealthy();
        using var client = NodeProcess.OfProgram("dotnet", [release.Client, cluster.Name, .. cluster.Gateways]);
        await using var application = new ApplicationProcesses(cluster.ClientOptions(), release.Application);
        await application.StartAsync();
        ApplicationLoad[] loads =
        [
            new LedgerLoad(application.Client, writers: 2),
            new TransactionLoad(application.Client, writers: 1),
            new StreamLoad(application.Client, writers: 1),
        ];
        Array.ForEach(loads, load => load.Start());

        await UnderLoadAsync(cluster, works => upgrade.Run(level, FeatureLevels.Newest, () =>
            {
                works();
                WaitForMore(client, "client ");
                WaitForMore(client, "grain ");
                Array.ForEach(loads, load => load.WaitForEach(2));
            }));

        foreach (ApplicationLoad load in loads)
        {
            await load.StopAndVerifyAsync();
            await load.DisposeAsync();
        }

        // The release's command line, and its client after a change that it may not know.
        cluster.Run("admin", "split", "1").AssertSucceeded();
        WaitForMore(client, "client ");
        WaitForMore(client, "grain ");
        cluster.RunBinary(release.Binary, [], "put", "former/command", "works").AssertSucceeded();
        ProcessResult read = cluster.RunBinary(release.Binary, [], "get", "former/command");
        read.AssertSucceeded();
        Assert.Equal("works", read.Output);
        Eventually.Holds(() => cluster.RunBinary(release.Binary, [], "status"), status => status.ExitCode == 0, Timeout, cluster.Logs);
        client.Kill();
        await application.StopAsync();
        await cluster.AssertStatesAreEqualAsync();
    }

    /// <summary>Writes and reads with the present client. The action gets a wait for further writes.</summary>
    private static async Task UnderLoadAsync(TestCluster cluster, Action<Action> action)
    {
        await using TestStore store = await TestStore.ConnectAsync(cluster);
        await using var writes = new WriteLoad(store, writers: 4, pace: WriteLoad.Light);
        await using var reads = new ReadLoad(store, writes, readers: 2, WriteLoad.Light);
        writes.Start();
        reads.Start();

        action(() => writes.WaitForMore(30));

        await writes.StopAsync();
        await reads.StopAsync();
        await writes.VerifyAsync(store);
    }

    /// <summary>Waits until the former client has printed further lines of a kind.</summary>
    private static void WaitForMore(NodeProcess client, string kind)
    {
        int target = Count() + 3;
        Eventually.Holds(Count, count => count >= target || !client.IsRunning, Timeout, () => client.Output, TimeSpan.FromMilliseconds(50));
        Assert.True(client.IsRunning, client.Output);

        int Count() => client.Output.Split('\n').Count(line => line.StartsWith(kind, StringComparison.Ordinal));
    }
}
