using System.Text.Json.Nodes;
using Lattice.Core.Disk;
using Lattice.Core.Reports;
using Lattice.Core.Startup;
using Lattice.Node.Divergences;
using Lattice.Node.LifeCycle;
using Lattice.Node.Verifiers;
using Lattice.Silo.Configuration;

namespace Lattice.Cluster.Tests.Embedding;

/// <summary>What a node does with the files that a crash or an operator has left. The simulator found most of these cases.</summary>
public sealed class LifeCycleTests
{
    private readonly PhysicalDisk _disk = new();

    [Fact]
    public async Task A_node_does_not_start_empty_after_an_interrupted_restore()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        Directory.CreateDirectory(cluster.DataOf(1) + ".restoring");

        NodeStartException refusal = await Assert.ThrowsAsync<NodeStartException>(() => cluster.StartAsync());

        Assert.StartsWith("A restore of node 1 has not ended", refusal.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(cluster.DataOf(1)));
    }

    [Fact]
    public async Task An_embedded_node_leaves_a_report_for_a_divergence_that_it_finds_at_its_start()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();
        await cluster.StopAsync(1);
        foreach (string manifest in Directory.GetFiles(Path.Combine(cluster.DataOf(1), "state"), "MANIFEST-*"))
        {
            await File.WriteAllTextAsync(manifest, new string('x', 100));
        }

        UnclearedDivergenceException refusal = await Assert.ThrowsAsync<UnclearedDivergenceException>(() => cluster.StartAsync());

        Assert.True(refusal.IsNew);
        Assert.NotNull(new DivergenceMark(cluster.Settings(1), _disk).Read());
    }

    [Fact]
    public async Task Clearing_a_divergence_twice_keeps_its_report_and_its_data()
    {
        await using var cluster = new InProcessCluster();
        string data = cluster.DataOf(1);
        await File.WriteAllTextAsync(Path.Combine(Directory.CreateDirectory(Path.Combine(data, "wal")).FullName, "1.wal"), "the log");
        await File.WriteAllTextAsync(Path.Combine(data, DivergenceReportFile.FileName), "the report");
        await using var stopped = NodeLifeCycle.OfStoppedNode(cluster.Settings(1));
        string kept = stopped.ClearDivergence("an operator")!;

        string? keptAgain = stopped.ClearDivergence("another operator");

        Assert.Equal("the report", await File.ReadAllTextAsync(Path.Combine(kept, DivergenceReportFile.FileName)));
        Assert.Equal("the log", await File.ReadAllTextAsync(Path.Combine(kept, "wal", "1.wal")));
        Assert.Null(keptAgain);
    }

    [Fact]
    public async Task A_copy_of_a_snapshot_file_with_a_short_number_does_not_prevent_the_start()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();
        await cluster.StopAsync(1);
        string copy = Path.Combine(Directory.CreateDirectory(Path.Combine(cluster.DataOf(1), "snapshots")).FullName, "snapshot-1.snap");
        await File.WriteAllTextAsync(copy, "an operator's file");

        await cluster.StartAsync();

        Assert.Equal("an operator's file", await File.ReadAllTextAsync(copy));
    }

    [Theory]
    [InlineData(3, true, "it rebuilds itself", "clear-divergence")]
    [InlineData(3, false, "clear-divergence 1 --data-dir", "systemctl")]
    [InlineData(1, true, "no other node has the data", "clear-divergence")]
    public async Task The_steps_in_a_report_fit_the_node(int nodes, bool rebuilds, string advice, string wrongAdvice)
    {
        await using var cluster = new InProcessCluster(nodes);
        NodeSettings settings = cluster.Settings(1);
        settings = settings with { Verification = settings.Verification with { RebuildsOnDivergence = rebuilds } };

        string steps = string.Join(' ', new RecoverySteps(settings, _disk, TimeProvider.System).ForReport()!);

        Assert.Contains(advice, steps, StringComparison.Ordinal);
        Assert.DoesNotContain(wrongAdvice, steps, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, null)]
    [InlineData(false, "it has done so within the last day")]
    public async Task Only_the_rebuild_of_an_earlier_incident_counts_for_the_limit_of_one_a_day(bool isSameIncident, string? obstacle)
    {
        await using var cluster = new InProcessCluster();
        NodeSettings settings = cluster.Settings(1);
        string data = Directory.CreateDirectory(cluster.DataOf(1)).FullName;
        string corpus = Path.Combine(Repository.Root, "tests/Lattice.Core.Tests/Verification/Corpus");
        JsonNode example = JsonNode.Parse(await File.ReadAllTextAsync(Directory.GetFiles(corpus, "*.json")[0]))!;
        await File.WriteAllTextAsync(Path.Combine(data, DivergenceReportFile.FileName), example["report"]!.ToJsonString());
        string incident = new DivergenceMark(settings, _disk).Read()!.Id;
        new RebuildRecord(DateTimeOffset.UtcNow, isSameIncident ? incident : "earlier").Write(_disk, data);

        Assert.Equal(obstacle, new AutomaticRebuild(settings, _disk, TimeProvider.System).FindObstacle());
    }
}
