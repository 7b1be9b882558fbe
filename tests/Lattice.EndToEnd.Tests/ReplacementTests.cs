using System.Globalization;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests;

/// <summary>Clusters and their clients survive the replacement of all machines.</summary>
[Full(Part.Membership)]
public sealed class ReplacementTests
{
    [Fact]
    [Promise]
    public Task A_node_is_added_and_the_leader_is_removed_under_load() => ReplaceAsync(cluster => [cluster.LeaderOf()]);

    [Fact]
    public Task A_client_survives_the_replacement_of_all_nodes_one_by_one() => ReplaceAsync(_ => [1, 2, 3]);

    private static async Task ReplaceAsync(Func<TestCluster, int[]> choose)
    {
        using var cluster = new TestCluster();
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await using var store = await TestStore.ConnectAsync(cluster);
        await using var load = new WriteLoad(store, writers: 4, pace: WriteLoad.Light);
        load.Start();
        load.WaitForMore(100);
        foreach (int former in choose(cluster))
        {
            int added = cluster.AddNode(isListedByOthers: false);
            cluster.Start(added);
            string[] options = ["--timeout", "60", "--config", cluster.ConfigurationOf(added)];
            cluster
                .Run(["admin", "add-node", added.ToString(CultureInfo.InvariantCulture), cluster.AddressOf(added), .. options])
                .AssertSucceeded();
            cluster.Run(["admin", "remove-node", former.ToString(CultureInfo.InvariantCulture), .. options]).AssertSucceeded();
            cluster[former].Terminate();
            load.WaitForMore(100);
        }

        await load.StopAsync();
        await load.VerifyAsync(store);
    }
}
