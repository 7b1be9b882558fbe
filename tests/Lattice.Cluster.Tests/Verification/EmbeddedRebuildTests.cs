using System.Text;
using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Client;
using Lattice.Cluster.Tests.Archiving;
using Lattice.Cluster.Tests.Harness;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Node.Archiving;
using Lattice.Node.Status;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lattice.Cluster.Tests.Verification;

/// <summary>Node 3 diverges in an application whose client knows only that node.</summary>
[Full(Part.Verification)]
public sealed class EmbeddedRebuildTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData("memory", 1, 0)]
    [InlineData("cache", 1, 0)]
    [InlineData("disk", 1, 0)]
    [InlineData("command", 2, 0)]
    [InlineData("protocol", 2, 0)]
    [InlineData("etcd", 1, 0)]
    [InlineData("protocol", 0, 0)]
    [InlineData("memory", 2, 3)]
    public async Task The_application_keeps_running_while_its_node_is_rebuilt(string drill, uint group, int replicas)
    {
        await using InProcessCluster cluster = await StartAsync(replicas);
        await using LatticeClient client = await cluster.ConnectAsync(3);
        await client.Etcd.PutAsync("etcd-key", "value"u8.ToArray());
        await using var load = new Writers(client, 4);
        await load.UntilMoreAsync(200);
        await client.Etcd.GetAsync("etcd-key");
        InProcessNode node = cluster[3];
        ulong incarnation = node.Host.Status().Identity.Incarnation;

        await DivergeAsync(client, node, drill, group, load);

        await WaitUntilRebuiltAsync(client, node);
        Assert.NotEqual(incarnation, node.Host.Status().Identity.Incarnation);
        Assert.False(Stopping(node).IsCancellationRequested);
        Assert.NotEmpty((await client.Administration.AcknowledgeRebuildAsync(3, "a test", CancellationToken.None))!);
        await WaitForIncidentAsync(client, incident => !incident.IsOpen, "it is resolved");

        // Only the rebuilt node can make a majority now.
        await cluster.StopAsync(1);
        await load.UntilMoreAsync(200);
        await load.VerifyAsync();
        Assert.Equal("value", (await client.Etcd.GetAsync("etcd-key"))?.Text);
    }

    [Fact]
    public async Task Without_a_majority_the_node_keeps_its_data_and_a_second_divergence_stops_the_application()
    {
        await using InProcessCluster cluster = await StartAsync();
        await using LatticeClient client = await cluster.ConnectAsync(3);
        await using (var before = new Writers(client, 4))
        {
            await before.UntilMoreAsync(200);
        }

        await cluster.StopAsync(2);
        await cluster.WaitUntilLedAsync();
        InProcessNode node = cluster[3];
        await DivergeAsync(client, node, "disk", 1, load: null);
        await Eventually.HoldsAsync(() => node.Host.Status().Replicas.Count == 0, Timeout, "the replicas are closed");
        Assert.NotNull(await node.Services.GetRequiredService<Readiness>().FindObstacleAsync());
        Assert.NotNull((await client.Administration.OpenBackupAsync(3, Guid.NewGuid(), "a test")).Refusal);
        Assert.Throws<IOException>(() => node.Host.Administration.CompactLog(keep: 0));
        Assert.NotEmpty(Directory.GetFiles(Path.Combine(cluster.DataOf(3), "wal"), "*.wal"));

        await cluster.StartAsync(2);
        await WaitUntilRebuiltAsync(client, node);
        Assert.False(Stopping(node).IsCancellationRequested);

        await DivergeAsync(client, node, "protocol", 1, load: null);
        await Eventually.HoldsAsync(() => Stopping(node).IsCancellationRequested, Timeout, "node 3 stops its application");
        Assert.Equal(65, Environment.ExitCode);
        Environment.ExitCode = 0;
    }

    [Fact]
    public async Task An_open_backup_delays_the_rebuild_and_the_next_start_continues_it_after_a_stop()
    {
        await using InProcessCluster cluster = await StartAsync();
        await using LatticeClient client = await cluster.ConnectAsync(1, 2);
        await Task.WhenAll(Enumerable.Range(0, 100).Select(i => client.PutAsync($"large-{i}", new byte[500_000])));
        await using var load = new Writers(client, 4);
        Assert.Null((await client.Administration.OpenBackupAsync(3, Guid.NewGuid(), "a test")).Refusal);
        InProcessNode node = cluster[3];

        await DivergeAsync(client, node, "memory", 1, load);
        await Eventually.HoldsAsync(() => node.Host.Status().Replicas.Count == 0, Timeout, "the replicas are closed");

        // Its reads go to the other nodes.
        await using (LatticeClient local = await cluster.ConnectAsync(3))
        {
            await local.PutAsync("meanwhile", "written");
            Assert.Equal("written", (await local.GetAsync("meanwhile"))?.Text);
        }

        Assert.Empty(node.Host.Status().Replicas);
        await cluster.StopAsync(3);
        Environment.ExitCode = 0;
        await cluster.WaitUntilLedAsync();
        await cluster.StartAsync(3);

        await WaitUntilRebuiltAsync(client, cluster[3]);
        await load.VerifyAsync();
    }

    [Fact]
    public async Task A_node_that_waits_for_its_rebuild_neither_blames_the_archive_nor_begins_a_timeline()
    {
        using var folder = new TestFolder();
        string target = Directory.CreateDirectory(folder.File("archive")).FullName;
        string keyFile = folder.File("archive.key");
        await File.WriteAllTextAsync(keyFile, ArchivedNodes.NewKey());
        var archive = new ArchiveSettings(target, keyFile, KeepDays: 1, TimeSpan.FromMilliseconds(100), MaxLogBytes: 1L << 30);
        await using InProcessCluster cluster = await StartAsync(archive: archive);
        await using LatticeClient client = await cluster.ConnectAsync(3);
        InProcessNode node = cluster[3];
        ArchiveState known = node.Services.GetRequiredService<ArchiveState>();
        await Eventually.HoldsAsync(() => known.NewestMs > 0, Timeout, "node 3 knows of the archive");

        await cluster.StopAsync(2);
        await cluster.WaitUntilLedAsync();
        await DivergeAsync(client, node, "disk", 1, load: null);
        await Eventually.HoldsAsync(() => node.Host.Status().Replicas.Count == 0, Timeout, "the replicas are closed");

        Assert.Null(await ProbeTwiceAsync(node, known.NewestMs, ArchivedNodes.RootOf(target, keyFile)));

        // An archiver that was listing the timelines when its node halted continues with this search. Finding none would begin a new one.
        List<Timeline> timelines = await ArchivedNodes.RootOf(target, keyFile).ListAsync(damaged: _ => { });
        ArchiveException refusal = await Assert.ThrowsAsync<ArchiveException>(() =>
            OwnTimeline.FindAsync(timelines, node.Services.GetRequiredService<ArchivedCluster>())
        );
        Assert.Contains("being replaced", refusal.Message, StringComparison.Ordinal);
    }

    /// <summary>Runs a new probe, as a start does, and returns its failure. The node's own has passed, and is not due for long.</summary>
    private static async Task<string?> ProbeTwiceAsync(InProcessNode node, ulong newestMs, ArchiveRoot root)
    {
        ArchiveState state = ActivatorUtilities.CreateInstance<ArchiveState>(node.Services);
        state.NewestMs = newestMs;
        ArchiveLog log = ActivatorUtilities.CreateInstance<ArchiveLog>(node.Services, state);
        TargetProbe probe = ActivatorUtilities.CreateInstance<TargetProbe>(node.Services, state, log);
        await probe.LookAsync(root);
        await probe.LookAsync(root);
        return state.ProbeFailure;
    }

    private static async Task<InProcessCluster> StartAsync(int replicas = 0, ArchiveSettings? archive = null)
    {
        var cluster = new InProcessCluster
        {
            Configure = settings => settings with { Replicas = replicas },
            ConfigureNode = node =>
                node with
                {
                    Verification = node.Verification with { AllowDrills = true, RebuildsOnDivergence = true },
                    Archive = archive ?? node.Archive,
                },
        };
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        return cluster;
    }

    /// <summary>Repeats the drill, because a write may replace the damaged record before a check reads it.</summary>
    private static async Task DivergeAsync(LatticeClient client, InProcessNode node, string drill, uint group, Writers? load)
    {
        Task found = node.Host.Fatal;
        for (int left = 20; !found.IsCompleted; left--)
        {
            Assert.True(left > 0, $"The drill {drill} was never found.");
            await Task.WhenAll(Enumerable.Range(0, 8).Select(i => client.PutAsync($"drill-{i}", "value")));
            await Task.WhenAll(Enumerable.Range(0, 8).Select(i => node.Host.QueryAsync(group, QueryOf($"drill-{i}"), linearizable: true)));
            try
            {
                await client.Administration.DrillAsync(node.Id, drill, group, "a test");
            }
            catch (LatticeAdminException)
            {
                // The node has found an earlier fault meanwhile, or has no record for this one yet.
            }

            long round = node.Host.Administration.DemandScrub();
            await Eventually.HoldsAsync(() => found.IsCompleted || node.Host.Scrub.Completed >= round, Timeout, "the scrub has ended");
            await (load?.UntilMoreAsync(50) ?? Task.CompletedTask);
        }
    }

    private static byte[] QueryOf(string key) => QueryBatch.EncodeGets([Encoding.UTF8.GetBytes(key)]);

    private static async Task WaitUntilRebuiltAsync(LatticeClient client, InProcessNode node)
    {
        await WaitForIncidentAsync(client, incident => incident is { IsOpen: true, Outcome.Length: > 0 }, "it is rebuilt and still open");
        Readiness readiness = node.Services.GetRequiredService<Readiness>();
        await Eventually.HoldsAsync(readiness.FindObstacleAsync, obstacle => obstacle is null, Timeout, "the node is ready");
    }

    private static CancellationToken Stopping(InProcessNode node) =>
        node.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;

    private static Task<IncidentHistory> WaitForIncidentAsync(LatticeClient client, Func<Incident, bool> wanted, string what) =>
        Eventually.HoldsAsync(() => client.Administration.IncidentsAsync(), all => all.Incidents.Any(wanted), Timeout, what);
}
