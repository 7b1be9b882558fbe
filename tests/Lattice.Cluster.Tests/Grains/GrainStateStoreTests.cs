using Lattice.Grains;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Storage;

namespace Lattice.Cluster.Tests.Grains;

/// <summary>Grain state in a storage that is temporarily unavailable.</summary>
public sealed class GrainStateStoreTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task The_result_of_a_read_that_timed_out_is_used_by_the_next_one()
    {
        var storage = new SlowStorage();
        await using ServiceProvider services = new ServiceCollection()
            .AddKeyedSingleton<IGrainStorage>(LatticeStorage.Name, storage)
            .BuildServiceProvider();
        using var store = new GrainStateStore<List<int>>(
            LatticeStorage.Find(services),
            GrainId.Create("admin", "0"),
            "operations",
            "",
            TimeProvider.System,
            NullLogger.Instance
        );

        Assert.Null(await store.ReadAsync());
        Assert.NotNull(store.Failure);
        storage.IsBack.SetResult();
        Assert.False(await store.WriteAsync(() => []), "Nobody knows yet what that would replace.");

        List<int>? read = await Eventually.HoldsAsync(store.ReadAsync, found => found is not null, Timeout, "the journal is read again");
        Assert.Equal([1, 2, 3], read);
        Assert.Null(await store.ReadAsync());
        Assert.True(await store.WriteAsync(() => [4]));
    }

    /// <summary>Replies only when the test allows it.</summary>
    private sealed class SlowStorage : IGrainStorage
    {
        public TaskCompletionSource IsBack { get; } = new();

        public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
        {
            await IsBack.Task;
            grainState.State = (T)(object)new List<int> { 1, 2, 3 };
        }

        public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => IsBack.Task;

        public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => IsBack.Task;
    }
}
