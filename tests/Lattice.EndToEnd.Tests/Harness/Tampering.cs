using System.Collections.Concurrent;
using Lattice.Client;

namespace Lattice.EndToEnd.Tests.Harness;

/// <summary>Modifies the data of a stopped node and reads from that node afterwards.</summary>
internal static class Tampering
{
    /// <summary>The only data group of these clusters.</summary>
    public const uint Group = 1;

    public const string Settings = "[verification]\nboot_check = \"full\"\nredact_values = true\n";
    public const string Full = "boot_check = \"full\"";
    public const string Background = "boot_check = \"background\"";

    // Written once, and never by the load.
    public const string Key = "account/7";
    public const string Removed = "account/removed";
    public const string Value = "100 coins";
    public const string Lie = "999 coins";

    /// <summary>Generous timeout for a busy machine.</summary>
    public static readonly TimeSpan DetectionTimeout = TimeSpan.FromMinutes(2);

    public static async Task<TestStore> StartAsync(TestCluster cluster)
    {
        cluster.StartAll();
        cluster.WaitUntilHealthy(DetectionTimeout);
        TestStore store = await TestStore.ConnectAsync(cluster);
        await store.PutAsync(Key, "90 coins");
        await store.PutAsync(Key, Value);
        cluster.Run("put", "account/expiring", "1", "--ttl", "86400").AssertSucceeded();
        cluster.Run("put", Removed, Value).AssertSucceeded();
        cluster.Run("delete", Removed).AssertSucceeded();
        return store;
    }

    public static void Tamper(TestCluster cluster, int node, Action<StoppedState> tamper, bool isKilled = false)
    {
        if (isKilled)
        {
            cluster[node].Kill();
        }
        else
        {
            cluster[node].Terminate();
        }

        using var state = new StoppedState(cluster.DataOf(node), Group);
        tamper(state);
    }

    /// <summary>Reads the record repeatedly through this node only, until the node stops.</summary>
    public static async Task<ConcurrentBag<string?>> ReadUntilItEndsAsync(TestCluster cluster, int node)
    {
        var answers = new ConcurrentBag<string?>();
        while (cluster[node].IsRunning)
        {
            try
            {
                await using LatticeClient client = await cluster.ConnectToOnlyAsync(node, TimeSpan.FromSeconds(2));
                while (cluster[node].IsRunning)
                {
                    answers.Add((await client.GetAsync(Key))?.Text);
                }
            }
            catch (Exception e) when (e is LatticeException or TimeoutException or OperationCanceledException)
            {
                // The node is starting, does not reply or has stopped. Only wrong replies count.
                continue;
            }
        }

        return answers;
    }
}
