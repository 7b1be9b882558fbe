using Lattice.Client;
using Orleans.Concurrency;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests;

public sealed class StatelessWorkerTests
{
    [Fact]
    public async Task A_stateless_worker_can_store_a_state()
    {
        await using TestCluster cluster = await TestSilos.StartAsync(new InMemoryLatticeClient(), LatticeFixture.NewService(), silo =>
            silo.AddLatticeGrainStorage("workers")
        );

        Assert.Equal("milk", await cluster.Client.GetGrain<IWorkerGrain>("a").StoreAndReadAsync("milk"));
    }
}

[Alias("worker-grain")]
public interface IWorkerGrain : IGrainWithStringKey
{
    [Alias("store")]
    Task<string?> StoreAndReadAsync(string item);
}

[StatelessWorker(1)]
internal sealed class WorkerGrain([PersistentState("last", "workers")] IPersistentState<Cart> last) : Grain, IWorkerGrain
{
    public async Task<string?> StoreAndReadAsync(string item)
    {
        last.State.Item = item;
        await last.WriteStateAsync();
        await last.ReadStateAsync();
        return last.State.Item;
    }
}
