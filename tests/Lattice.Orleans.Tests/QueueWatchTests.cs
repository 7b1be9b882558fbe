using System.Threading.Channels;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.Watches;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Streams;

namespace Lattice.Orleans.Tests;

public sealed class QueueWatchTests
{
    [Fact]
    public void The_watch_of_a_queue_makes_the_cluster_record_no_states()
    {
        byte[] queues = StreamQueue.PrefixOfQueues("shop", "orders");

        Assert.Equal("shop/streams/{"u8, WatchHub.TopicOf(KeyRange.Key((byte[])[.. queues, .. "0}/last"u8])));
        Assert.Equal("shop/"u8, WatchHub.TopicOf(KeyRange.Prefix("shop/state/streams/{")));
    }

    [Fact]
    public async Task Events_arrive_between_the_ticks_of_the_agents_timer()
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        HostApplicationBuilder builder = LatticeFixture.NewApplication();
        builder.Services.AddSingleton<ILatticeClient>(new InMemoryLatticeClient());
        builder.UseOrleans(silo =>
            silo.UseLocalhostClustering(Ports.Free(), Ports.Free(), serviceId: "shop")
                .AddLatticeGrainStorage("PubSubStore")
                .AddLatticeStreams("orders", o => o.QueueCount = 1)
                .ConfigureServices(services =>
                    services.Configure<StreamPullingAgentOptions>("orders", o => o.GetQueueMsgsTimerPeriod = TimeSpan.FromSeconds(2))
                )
        );
        using IHost host = builder.Build();
        await host.StartAsync(deadline.Token);
        IAsyncStream<int> stream = host
            .Services.GetRequiredService<IClusterClient>()
            .GetStreamProvider("orders")
            .GetStream<int>("all", "1");
        var received = Channel.CreateUnbounded<int>();
        await stream.SubscribeAsync((item, _) => received.Writer.WriteAsync(item).AsTask());

        // The ticks alone would need 200 s.
        for (int item = 0; item < 100; item++)
        {
            await stream.OnNextAsync(item);
            Assert.Equal(item, await received.Reader.ReadAsync(deadline.Token));
        }

        await host.StopAsync(deadline.Token);
    }
}
