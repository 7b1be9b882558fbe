using Lattice.Node.Operations;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Cluster.Tests.Cluster;

public sealed class NodeTaskTests
{
    [Fact]
    public async Task A_task_does_not_outlive_its_node()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();
        NodeTaskRunner tasks = cluster[1].Services.GetRequiredService<NodeTaskRunner>();
        var id = Guid.NewGuid();
        Assert.False(tasks.Run(id, Endless).IsDone);

        await cluster.StopAsync(1);

        Assert.True(tasks.Cancel(id)!.IsDone);
    }

    private static IReadOnlyDictionary<string, string> Endless(Action<long> report)
    {
        while (true)
        {
            report(0);
            Thread.Sleep(1);
        }
    }
}
