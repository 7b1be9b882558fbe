using Lattice.Client;
using Lattice.Grains.Requests;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Storage;

namespace Lattice.Orleans.Tests;

/// <summary>States that do not fit into one record.</summary>
[Collection(LatticeCluster.Name)]
public sealed class LargeStateTests : IDisposable
{
    private readonly LatticeFixture _lattice;
    private readonly IHost _silo;
    private readonly IGrainStorage _storage;
    private readonly string _service = LatticeFixture.NewService();

    public LargeStateTests(LatticeFixture lattice)
    {
        _lattice = lattice;
        _silo = lattice.BuildSilo(silo => silo.AddLatticeGrainStorage("carts"), _service);
        _storage = _silo.Services.GetRequiredKeyedService<IGrainStorage>("carts");
    }

    public void Dispose() => _silo.Dispose();

    [Theory]
    [InlineData("42")]
    [InlineData("{42}/a")]
    public async Task A_state_grows_shrinks_and_is_cleared(string key)
    {
        GrainId grain = GrainId.Create("cart", key);
        var state = new GrainState<Cart>(new Cart());
        foreach (int size in new[] { 100, 999_980, 1_000_000, 2_500_000, 3_100_000, 1_500_000, 100_000 })
        {
            state.State = new Cart { Item = new string('x', size - 1) + 'y' };
            await _storage.WriteStateAsync("cart", grain, state);

            GrainState<Cart> read = await ReadAsync(grain);
            Assert.Equal((state.State.Item, state.ETag), (read.State!.Item, read.ETag));
        }

        Assert.Equal(0, await CountPartsAsync());
        state.State = new Cart { Item = new string('x', 3_000_000) };
        await _storage.WriteStateAsync("cart", grain, state);
        Assert.Equal(3, await CountPartsAsync());

        await _storage.ClearStateAsync("cart", grain, state);

        Assert.Equal(0, await CountPartsAsync());
        Assert.False((await ReadAsync(grain)).RecordExists);
    }

    [Fact]
    public async Task A_stale_write_changes_no_part()
    {
        GrainId grain = GrainId.Create("cart", "42");
        var state = new GrainState<Cart>(new Cart { Item = new string('x', 2_500_000) });
        await _storage.WriteStateAsync("cart", grain, state);
        var stale = new GrainState<Cart>(new Cart { Item = new string('y', 2_500_000) }, state.ETag);
        await _storage.WriteStateAsync("cart", grain, state);

        await Assert.ThrowsAsync<InconsistentStateException>(() => _storage.WriteStateAsync("cart", grain, stale));

        Assert.Equal(state.State!.Item, (await ReadAsync(grain)).State!.Item);
    }

    [Fact]
    public async Task A_state_is_read_after_its_records_were_restored()
    {
        GrainId grain = GrainId.Create("cart", "42");
        var state = new GrainState<Cart>(new Cart { Item = new string('x', 2_500_000) });
        await _storage.WriteStateAsync("cart", grain, state);
        List<ScannedRecord> backup = await _lattice.Client.ScanPrefixAsync($"{_service}/").ToListAsync();
        await _storage.ClearStateAsync("cart", grain, state);

        foreach (ScannedRecord record in backup)
        {
            await _lattice.Client.PutAsync(record.Key, record.Record.Value);
        }

        GrainState<Cart> restored = await ReadAsync(grain);
        Assert.Equal(2_500_000, restored.State!.Item.Length);
        await _storage.WriteStateAsync("cart", grain, restored);
    }

    [Fact]
    public async Task Readers_see_whole_states_during_writes()
    {
        GrainId grain = GrainId.Create("cart", "42");
        var state = new GrainState<Cart>(new Cart { Item = new string('a', 1_200_000) });
        await _storage.WriteStateAsync("cart", grain, state);
        using var stop = new CancellationTokenSource();
        Task writer = Task.Run(async () =>
        {
            for (int i = 1; !stop.IsCancellationRequested; i++)
            {
                state.State = new Cart { Item = new string((char)('a' + (i % 26)), 1_200_000 + (i % 3 * 900_000)) };
                await _storage.WriteStateAsync("cart", grain, state);
            }
        });

        for (int i = 0; i < 20; i++)
        {
            Assert.Single((await ReadAsync(grain)).State!.Item.Distinct());
        }

        await stop.CancelAsync();
        await writer;
    }

    [Theory]
    [InlineData(5_000_000)]
    [InlineData(12_000_000)]
    public async Task A_state_that_is_too_large_is_rejected_with_the_limit(int length)
    {
        var state = new GrainState<Cart>(new Cart { Item = new string('x', length) });

        LatticeRequestException e = await Assert.ThrowsAsync<LatticeRequestException>(() =>
            _storage.WriteStateAsync("cart", GrainId.Create("cart", "42"), state)
        );

        Assert.Contains("The state 'cart' of the grain cart/42 has", e.Message, StringComparison.Ordinal);
        Assert.Contains("a state can have 4 MB", e.Message, StringComparison.Ordinal);
        Assert.EndsWith("set the storage's option Compress.", e.Message, StringComparison.Ordinal);
    }

    private async Task<GrainState<Cart>> ReadAsync(GrainId grain)
    {
        var state = new GrainState<Cart>();
        await _storage.ReadStateAsync("cart", grain, state);
        return state;
    }

    private ValueTask<int> CountPartsAsync() => _lattice.Client.ScanPrefixAsync($"{_service}/state-parts/").CountAsync();
}
