using Lattice.Client;

namespace Lattice.Bench.Recipes;

internal sealed class LatticeRecipes(LatticeClient client) : IRecipes
{
    public Task IncrementAsync(string key) => client.IncrementAsync(key);

    public async Task LockAndReleaseAsync(string name) =>
        await (await client.LockAsync(name, new() { TimeToLive = IRecipes.TimeToLive })).DisposeAsync();

    public Task SetAsync(string key, byte[] value) => client.PutAsync(key, value, IRecipes.TimeToLive);

    public Task GetAsync(string key) => client.GetAsync(key);
}
