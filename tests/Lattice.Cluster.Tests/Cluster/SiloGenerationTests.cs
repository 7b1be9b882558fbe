using System.Reflection;
using Lattice.Client;
using Lattice.Core.Disk;
using Lattice.Embedded.Membership;

namespace Lattice.Cluster.Tests.Cluster;

/// <summary>The generation of a silo distinguishes its current process from earlier ones.</summary>
public sealed class SiloGenerationTests
{
    // Orleans' latest generation in this process; the next one is higher.
    private static readonly FieldInfo Latest = typeof(SiloAddress).GetField(
        "LastGeneration",
        BindingFlags.NonPublic | BindingFlags.Static
    )!;

    [Fact]
    public async Task A_node_whose_clock_was_ahead_can_restart()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync(1, 2);
        long now = SiloAddress.AllocateNewGeneration();
        Latest.SetValue(null, now + 600);
        await cluster.StartAsync(3);
        await cluster.StopAsync(3);
        Latest.SetValue(null, now);

        await cluster.StartAsync(3);

        await using LatticeClient client = await cluster.ConnectAsync(3);
        await client.PutAsync("key", "value");
        await InProcessCluster.WaitForStatusAsync(
            client,
            s => s.Nodes.Count == 3 && s.Nodes.All(n => n.Reachable),
            "all nodes reach each other"
        );
    }

    /// <summary>Version 0.1 did not start such a node until the real time had passed the wrong one, and it kept no file.</summary>
    [Fact]
    public async Task A_node_whose_clock_was_ahead_under_the_previous_version_can_start()
    {
        await using var cluster = new InProcessCluster(nodes: 1, InProcessCluster.Sqlite);
        long now = SiloAddress.AllocateNewGeneration();
        Latest.SetValue(null, now + 600);
        await cluster.StartAsync();
        await cluster.StopAsync(1);
        Latest.SetValue(null, now);
        File.Delete(Path.Combine(cluster.DataOf(1), SiloGeneration.FileName));

        await cluster.StartAsync();

        await cluster.WaitUntilLedAsync();
    }

    [Fact]
    public void Each_start_has_a_higher_generation_that_follows_the_clock()
    {
        using var folder = new TestFolder();
        var disk = new PhysicalDisk();
        Assert.Equal(100, SiloGeneration.Next(disk, folder.Path, clock: 100, () => 0));
        Assert.Equal(101, SiloGeneration.Next(disk, folder.Path, clock: 40, () => 0));
        Assert.Equal(102, SiloGeneration.Next(disk, folder.Path, clock: -5, () => 0));
        Assert.Equal(200, SiloGeneration.Next(disk, folder.Path, clock: 200, () => 0));

        File.WriteAllText(folder.File(SiloGeneration.FileName), "damaged");
        Assert.Equal(151, SiloGeneration.Next(disk, folder.Path, clock: 140, () => 150));
    }
}
