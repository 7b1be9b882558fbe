using System.Text;
using Lattice.Bench.Peers;

namespace Lattice.Bench.Recipes;

/// <summary>Counters, locks and a cache, as an application writes them for a store.</summary>
internal interface IRecipes
{
    /// <summary>Time to live of locks and cache entries.</summary>
    static TimeSpan TimeToLive => TimeSpan.FromDays(1);

    Task IncrementAsync(string key);

    Task LockAndReleaseAsync(string name);

    Task SetAsync(string key, byte[] value);

    Task GetAsync(string key);
}

/// <summary>A workload: each client runs one operation with a random key and a value.</summary>
internal sealed record Recipe(string Name, int Clients, int Keys, Func<IRecipes, string, byte[], Task> Run);

/// <summary>Runs a recipe as the write of the closed loop.</summary>
internal sealed class RecipeClient(Recipe recipe, IRecipes store) : IStoreClient
{
    public Task WriteAsync(byte[] key, byte[] value, CancellationToken cancellation) =>
        recipe.Run(store, Encoding.UTF8.GetString(key), value);

    public Task ReadAsync(byte[] key, CancellationToken cancellation) => throw new NotSupportedException();

    public ValueTask DisposeAsync() => default;
}
