using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;

namespace Lattice.Cluster.Tests.Security;

/// <summary>Grains that call observers of clients, through gateways that inspect every message.</summary>
public sealed class ObserverTests
{
    [Fact]
    public async Task Grains_on_every_node_can_call_an_observer_of_an_Orleans_client()
    {
        await using var cluster = new InProcessCluster(nodes: 2);
        await cluster.StartAsync();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.UseOrleansClient(client =>
        {
            client.UseStaticClustering([.. cluster.Nodes.Select(node => IPEndPoint.Parse(cluster.Settings(node).Self.Gateway))]);
            client.Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = ("test", "test"));
        });
        using IHost host = builder.Build();
        await host.StartAsync();
        IGrainFactory grains = host.Services.GetRequiredService<IGrainFactory>();
        var doubling = new Doubling();
        IObserver observer = grains.CreateObjectReference<IObserver>(doubling);

        int[] answers = await Task.WhenAll(Enumerable.Range(0, 50).Select(i => grains.GetGrain<IAsker>(i).Ask(observer, i)));

        Assert.Equal(Enumerable.Range(0, 50).Select(i => 2 * i), answers);
        await host.StopAsync();
        GC.KeepAlive(doubling);
    }

    [Alias("lattice.tests.observer")]
    public interface IObserver : IGrainObserver
    {
        [Alias("answer")]
        Task<int> Answer(int question);
    }

    [Alias("lattice.tests.asker")]
    public interface IAsker : IGrainWithIntegerKey
    {
        [Alias("ask")]
        Task<int> Ask(IObserver observer, int question);
    }

    public sealed class Asker : Grain, IAsker
    {
        public Task<int> Ask(IObserver observer, int question) => observer.Answer(question);
    }

    private sealed class Doubling : IObserver
    {
        public Task<int> Answer(int question) => Task.FromResult(2 * question);
    }
}
