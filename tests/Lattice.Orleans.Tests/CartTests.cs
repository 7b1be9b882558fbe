using Lattice.Client;
using Microsoft.Extensions.DependencyInjection;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests;

// The example of docs/orleans/testing.md.
public sealed class CartTests
{
    [Fact]
    public async Task A_cart_keeps_its_item_when_its_grain_is_activated_again()
    {
        await using TestCluster cluster = new TestClusterBuilder().AddSiloBuilderConfigurator<Silo>().Build();
        await cluster.DeployAsync();
        ICartGrain cart = cluster.Client.GetGrain<ICartGrain>("alice");
        await cart.PutAsync("milk");

        await cluster.DeactivateAsync(cart);

        Assert.Equal("milk", (await cart.GetAsync()).Item);
    }

    private sealed class Silo : ISiloConfigurator
    {
        // All silos share one store. Each TestCluster has its own service id, and so its own records.
        private static readonly InMemoryLatticeClient Store = new();

        public void Configure(ISiloBuilder silo)
        {
            silo.Services.AddSingleton<ILatticeClient>(Store);
            silo.AddLatticeGrainStorage("carts").AddLatticeGrainDirectory("durable").UseLatticeReminderService();
        }
    }
}
