using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Streams;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests;

/// <summary>Applications with real silos.</summary>
[Collection(LatticeCluster.Name)]
public sealed class SiloTests(LatticeFixture lattice)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    private readonly string _service = LatticeFixture.NewService();

    [Fact]
    public async Task State_and_reminders_survive_a_restart_of_the_application()
    {
        Cart before;
        await using (TestCluster first = await StartAsync())
        {
            ICartGrain cart = CartOf(first);
            await cart.PutAsync("milk");
            await cart.RemindAsync();
            before = await Eventually.HoldsAsync(cart.GetAsync, state => state.Reminders > 0, Timeout, "the grain is reminded");
            await first.StopAllSilosAsync();
        }

        await using TestCluster second = await StartAsync();
        Cart after = await Eventually.HoldsAsync(
            CartOf(second).GetAsync,
            state => state.Reminders > before.Reminders + 2,
            Timeout,
            "the grain is reminded again"
        );
        Assert.Equal("milk", after.Item);
    }

    [Fact]
    public async Task Silos_and_clients_find_each_other()
    {
        await using TestCluster application = await StartAsync(silos: 2);
        IGrainFactory grains = application.Client;

        IManagementGrain management = grains.GetGrain<IManagementGrain>(0);
        await Eventually.HoldsAsync(
            () => management.GetHosts(onlyActive: true),
            hosts => hosts.Count == 2,
            Timeout,
            "both silos are active"
        );
        await grains.GetGrain<ICartGrain>("42").PutAsync("milk");

        foreach (SiloHandle silo in application.Silos)
        {
            IGrainFactory inSilo = application.GetSiloServiceProvider(silo.SiloAddress).GetRequiredService<IGrainFactory>();
            Assert.Equal("milk", (await inSilo.GetGrain<ICartGrain>("42").GetAsync()).Item);
        }
    }

    [Fact]
    public async Task A_client_receives_the_events_of_a_stream_until_it_unsubscribes()
    {
        await using TestCluster application = await StartAsync();
        var received = new ConcurrentQueue<string>();
        IAsyncStream<string> stream = application.Client.GetStreamProvider("events").GetStream<string>("orders", "42");
        StreamSubscriptionHandle<string> subscription = await stream.SubscribeAsync(
            (item, _) =>
            {
                received.Enqueue(item);
                return Task.CompletedTask;
            }
        );

        await stream.OnNextAsync("placed");
        await stream.OnNextBatchAsync(["paid", "shipped"]);
        await Eventually.HoldsAsync(() => Task.FromResult(received.Count), count => count == 3, Timeout, "all events are delivered");
        await subscription.UnsubscribeAsync();

        Assert.Equal(["placed", "paid", "shipped"], received);
        Assert.Empty(await stream.GetAllSubscriptionHandles());
    }

    [Fact]
    public async Task A_silo_that_is_a_Lattice_node_stores_the_state_of_its_grains_in_itself()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await using InProcessNode node = await InProcessNode.StartAsync(cluster.Settings(1), silo =>
        {
            silo.AddLatticeGrainStorage("carts").UseLatticeReminderService().AddLatticeGrainDirectory("durable");
            silo.Services.AddLatticeClient(options =>
            {
                options.ClusterName = "test";
                options.Gateways.Add(cluster.Settings(1).Self.Gateway);
            });
        });
        ICartGrain cart = node.Services.GetRequiredService<IGrainFactory>().GetGrain<ICartGrain>("42");

        await cart.PutAsync("milk");

        Assert.Equal("milk", (await cart.GetAsync()).Item);
    }

    private static ICartGrain CartOf(TestCluster application) => application.Client.GetGrain<ICartGrain>("42");

    private Task<TestCluster> StartAsync(short silos = 1) =>
        TestSilos.StartAsync(
            lattice.Client,
            _service,
            silo =>
                silo.AddLatticeGrainStorage("carts")
                    .UseLatticeReminderService()
                    .AddLatticeGrainDirectory("durable")
                    .AddLatticeGrainStorage("PubSubStore")
                    .AddLatticeStreams("events"),
            client => client.AddLatticeStreams("events"),
            silos
        );
}
