using System.Text;
using Lattice.Client;
using Lattice.Core.Catalog;
using Lattice.Embedded.Hosting;
using Lattice.Node.Balancing;
using Lattice.Node.Peers;
using Lattice.Node.Routing;
using Lattice.Node.Status;
using Lattice.Silo.Status;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Cluster.Tests.Cluster;

/// <summary>A node that cannot go on says why, and has a way out.</summary>
public sealed class ProblemTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    [Fact]
    public async Task Slots_that_their_group_does_not_have_are_named()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        Assert.Empty(ProblemsOf(cluster));

        // The catalog of a backup from after a merge, and the groups of one from before.
        ISystemRecords system = cluster[1].Services.GetRequiredService<ISystemRecords>();
        byte[] key = Encoding.UTF8.GetBytes(SystemCatalog.Key);
        SystemValue stored = (await system.ReadAsync(key, default))!;
        SystemCatalog merged = ShardPlan.Merge(SystemCatalog.Decode(stored.Value.Span), 2, into: 1, id: 1).Reassign(0).CompleteMove();
        await system.WriteAsync(key, merged.Encode(), stored, default);

        await WaitForProblemAsync(cluster, "No group serves 8192 slots between 8192 and 16383");
    }

    [Fact]
    public async Task A_node_with_a_group_that_the_cluster_does_not_have_is_told_how_to_join()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();

        // The catalog of a history in which the second group was never created.
        ISystemRecords system = cluster[1].Services.GetRequiredService<ISystemRecords>();
        byte[] key = Encoding.UTF8.GetBytes(SystemCatalog.Key);
        SystemValue stored = (await system.ReadAsync(key, default))!;
        SystemCatalog merged = ShardPlan.Merge(SystemCatalog.Decode(stored.Value.Span), 2, into: 1, id: 1).Reassign(0).CompleteMove();
        merged = merged with { Groups = [merged.Groups[0]], Slots = merged.Moved, Moved = [], Former = [] };
        await system.WriteAsync(key, merged.Encode(), stored, default);

        await WaitForProblemAsync(cluster, "Node 1 cannot join");
        Assert.Equal([0U, 1U], cluster[1].Services.GetRequiredService<NodeStatusSource>().Get().Groups.Select(g => g.Group));
    }

    [Fact]
    [Full(Part.Restore)]
    public async Task A_restore_that_waits_for_a_stale_peer_names_it()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await cluster.StopAndRestoreAsync(1, await cluster.BackUpAsync());
        cluster.AddNode();

        await cluster.StartAsync(1);

        await WaitForProblemAsync(cluster, "The recovery waits for node 2");
    }

    [Fact]
    [Full(Part.Incidents)]
    [Promise]
    public async Task The_space_of_deleted_records_is_freed_on_a_quiet_node()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();
        await using LatticeClient client = await cluster.ConnectAsync();
        byte[][] keys = [.. Enumerable.Range(0, 100).Select(i => Encoding.UTF8.GetBytes($"large/{i}"))];
        foreach (byte[] key in keys)
        {
            await client.PutAsync(key, System.Security.Cryptography.RandomNumberGenerator.GetBytes(1_000_000));
        }

        await Eventually.HoldsAsync(() => StateBytes() > 70_000_000, Timeout, "the state has the records");
        await Task.WhenAll(keys.Select(key => client.DeleteAsync(key)));

        await Eventually.HoldsAsync(() => StateBytes() < 40_000_000, Timeout, "the state shrinks");

        long StateBytes() =>
            new DirectoryInfo(Path.Combine(cluster.DataOf(1), "state")).GetFiles().Sum(file => file.Exists ? file.Length : 0);
    }

    [Fact]
    public async Task A_node_that_loads_its_snapshot_file_is_shown_as_starting()
    {
        const string Step = "loads its snapshot file: 3 MiB so far";
        await using var cluster = new InProcessCluster(nodes: 2);
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await cluster.StopAsync(2);
        IServiceProvider first = cluster[1].Services;

        NodeView second = await Eventually.HoldsAsync(
            async () =>
            {
                await StartNotices.SendAsync(cluster.Settings(2), Step, first.GetRequiredService<IPeerConnector>(), TimeProvider.System);
                return ClusterView.Of(await first.GetRequiredService<StatusCollector>().GetAsync(timeoutMs: 500)).Nodes[1];
            },
            node => node.Role == NodeRole.Starting,
            Timeout,
            "node 2 is starting"
        );

        Assert.Equal(Step, second.Status.StartStep);
    }

    [Fact]
    public void A_halt_of_an_embedded_node_is_the_exit_code_of_the_application()
    {
        new FatalReason().TrySet(new IOException("The disk failed."));

        int exitCode = Environment.ExitCode;
        Environment.ExitCode = 0;
        Assert.NotEqual(0, exitCode);
    }

    private static IReadOnlyList<string> ProblemsOf(InProcessCluster cluster) =>
        cluster[1].Services.GetRequiredService<NodeStatusSource>().Get().Problems;

    private static Task WaitForProblemAsync(InProcessCluster cluster, string start) =>
        Eventually.HoldsAsync(
            () => ProblemsOf(cluster).Any(problem => problem.StartsWith(start, StringComparison.Ordinal)),
            Timeout,
            start
        );
}
