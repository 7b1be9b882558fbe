using System.Text;
using Lattice.Grains.Requests;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Storage;

namespace Lattice.Orleans.Tests;

[Collection(LatticeCluster.Name)]
public sealed class GrainStorageTests : IDisposable
{
    private const string Service = "shop/eu";

    private readonly LatticeFixture _lattice;
    private readonly IHost _silo;
    private readonly GrainId _grain = GrainId.Create("cart", Guid.NewGuid().ToString("N"));

    public GrainStorageTests(LatticeFixture lattice)
    {
        _lattice = lattice;
        _silo = lattice.BuildSilo(
            silo =>
                silo.AddLatticeGrainStorageAsDefault()
                    .AddLatticeGrainStorage("deletes", o => o.DeleteStateOnClear = true)
                    .AddLatticeGrainStorage("compresses", o => o.Compress = true),
            Service
        );
    }

    public void Dispose() => _silo.Dispose();

    [Fact]
    public async Task A_written_state_is_read_with_its_ETag()
    {
        GrainState<Cart> written = await WriteAsync(Storage(), "milk");

        GrainState<Cart> read = await ReadAsync(Storage());

        Assert.Equal(("milk", written.ETag, true), (read.State!.Item, read.ETag, read.RecordExists));
        Assert.True(written.RecordExists);
    }

    [Theory]
    [InlineData(100, '1')]
    [InlineData(20_000, '2')]
    [InlineData(3_000_000, '2')]
    public async Task A_compressed_state_is_read_by_a_storage_without_that_option(int length, char format)
    {
        string item = System.Security.Cryptography.RandomNumberGenerator.GetHexString(length);

        await WriteAsync(_silo.Services.GetRequiredKeyedService<IGrainStorage>("compresses"), item);

        Assert.Equal(item, (await ReadAsync(Storage())).State!.Item);
        LatticeRecord stored = (await _lattice.Client.GetAsync($"shop%2Feu/state/cart/{_grain}"))!;
        Assert.Equal((format, format == '2'), ((char)stored.Value.Span[^20], stored.Value.Length < length));
    }

    [Fact]
    public async Task A_state_that_was_written_as_null_is_read_as_a_new_one()
    {
        await Storage().WriteStateAsync("cart", _grain, new GrainState<Cart?>(null));

        Assert.NotNull((await ReadAsync(Storage())).State);
    }

    [Fact]
    public async Task Reading_nothing_gives_a_new_state()
    {
        var state = new GrainState<Cart>(new Cart { Item = "old" }, "7") { RecordExists = true };

        await Storage().ReadStateAsync("cart", _grain, state);

        Assert.Equal(("", null, false), (state.State!.Item, state.ETag, state.RecordExists));
    }

    [Fact]
    public async Task Every_write_changes_the_ETag()
    {
        GrainState<Cart> state = await WriteAsync(Storage(), "milk");
        string? first = state.ETag;

        await Storage().WriteStateAsync("cart", _grain, state);

        Assert.NotEqual(first, state.ETag);
    }

    [Fact]
    public async Task A_write_without_an_ETag_requires_that_there_is_no_record()
    {
        GrainState<Cart> written = await WriteAsync(Storage(), "milk");

        InconsistentStateException conflict = await Assert.ThrowsAsync<InconsistentStateException>(() => WriteAsync(Storage(), "tea"));

        Assert.Equal((written.ETag, null), (conflict.StoredEtag, conflict.CurrentEtag));
        Assert.Equal("milk", (await ReadAsync(Storage())).State!.Item);
    }

    [Theory]
    [InlineData("Default")]
    [InlineData("deletes")]
    public async Task Writes_and_clears_with_a_stale_ETag_are_rejected(string provider)
    {
        IGrainStorage storage = Storage(provider);
        GrainState<Cart> state = await WriteAsync(storage, "milk");
        foreach (string? stale in new[] { state.ETag, "not-a-revision", null })
        {
            await storage.WriteStateAsync("cart", _grain, state);
            var other = new GrainState<Cart>(new Cart { Item = "tea" }, stale);

            await Assert.ThrowsAsync<InconsistentStateException>(() => storage.WriteStateAsync("cart", _grain, other));
            await Assert.ThrowsAsync<InconsistentStateException>(() => storage.ClearStateAsync("cart", _grain, other));
        }

        Assert.Equal(("milk", state.ETag), ((await ReadAsync(storage)).State!.Item, (await ReadAsync(storage)).ETag));
    }

    /// <summary>The record is again as the activation has seen it: it exists, and has the same content.</summary>
    [Theory]
    [InlineData("Default")]
    [InlineData("deletes")]
    public async Task A_write_from_before_a_clear_is_rejected_after_the_state_was_written_again(string provider)
    {
        IGrainStorage storage = Storage(provider);
        GrainState<Cart> state = await WriteAsync(storage, "milk");
        var delayed = new GrainState<Cart>(new Cart { Item = "tea" }, state.ETag);
        await storage.ClearStateAsync("cart", _grain, state);
        await Assert.ThrowsAsync<InconsistentStateException>(() => storage.WriteStateAsync("cart", _grain, delayed));
        state.State = new Cart { Item = "milk" };
        await storage.WriteStateAsync("cart", _grain, state);

        await Assert.ThrowsAsync<InconsistentStateException>(() => storage.WriteStateAsync("cart", _grain, delayed));

        Assert.Equal("milk", (await ReadAsync(storage)).State!.Item);
    }

    [Fact]
    public async Task A_first_write_is_rejected_after_the_state_was_written_and_cleared()
    {
        GrainState<Cart> state = await WriteAsync(Storage(), "milk");
        await Storage().ClearStateAsync("cart", _grain, state);

        await Assert.ThrowsAsync<InconsistentStateException>(() => WriteAsync(Storage(), "tea"));

        Assert.False((await ReadAsync(Storage())).RecordExists);
    }

    [Fact]
    public async Task A_state_of_a_later_release_is_neither_read_nor_replaced()
    {
        await _lattice.Client.PutAsync($"shop%2Feu/state/cart/{_grain}", "?\n3+0 0123456789abcdef");

        NotSupportedException e = await Assert.ThrowsAsync<NotSupportedException>(() => ReadAsync(Storage()));

        Assert.Contains("Update Lattice.Orleans", e.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<InconsistentStateException>(() => WriteAsync(Storage(), "tea"));
    }

    [Theory]
    [InlineData("Default", true)]
    [InlineData("deletes", false)]
    public async Task A_cleared_state_can_be_cleared_again_and_written_again(string provider, bool keepsRecord)
    {
        IGrainStorage storage = Storage(provider);
        GrainState<Cart> state = await WriteAsync(storage, "milk");
        string? written = state.ETag;

        await storage.ClearStateAsync("cart", _grain, state);

        Assert.Equal(("", false), (state.State!.Item, state.RecordExists));
        Assert.NotEqual(written, state.ETag);
        Assert.Equal(keepsRecord, await _lattice.Client.GetAsync($"shop%2Feu/state/cart/{_grain}") is not null);
        GrainState<Cart> read = await ReadAsync(storage);
        Assert.Equal(("", state.ETag, false), (read.State!.Item, read.ETag, read.RecordExists));

        await storage.ClearStateAsync("cart", _grain, state);
        state.State = new Cart { Item = "tea" };
        await storage.WriteStateAsync("cart", _grain, state);
        Assert.Equal("tea", (await ReadAsync(storage)).State!.Item);
    }

    [Theory]
    [InlineData("Default")]
    [InlineData("deletes")]
    public async Task A_state_can_be_cleared_before_it_is_written(string provider)
    {
        var state = new GrainState<Cart>(new Cart { Item = "unsaved" });

        await Storage(provider).ClearStateAsync("cart", _grain, state);

        Assert.Equal(("", null, false), (state.State!.Item, state.ETag, state.RecordExists));
        await Storage(provider).WriteStateAsync("cart", _grain, state);
    }

    [Fact]
    public async Task States_are_kept_apart_by_name_and_grain()
    {
        string unique = _grain.Key.ToString()!;
        (string State, GrainId Grain)[] owners =
        [
            ("cart", _grain),
            ("cart/a", _grain),
            ("orders", _grain),
            ("cart", GrainId.Create("cart", $"a/{unique}")),
            ("cart", GrainId.Create("a", $"cart/{unique}")),
            ("cart", GrainId.Create("cart", unique + new string('x', 2000))),
            ("cart", GrainId.Create("cart", unique + new string('x', 2001))),
        ];
        for (int i = 0; i < owners.Length; i++)
        {
            await Storage().WriteStateAsync(owners[i].State, owners[i].Grain, new GrainState<Cart>(new Cart { Item = $"item {i}" }));
        }

        for (int i = 0; i < owners.Length; i++)
        {
            Assert.Equal($"item {i}", (await ReadAsync(Storage(), owners[i].State, owners[i].Grain)).State!.Item);
        }
    }

    [Fact]
    public async Task A_state_that_Orleans_could_not_read_again_is_not_written()
    {
        // Without [GenerateSerializer]. Orleans reads all types of assemblies with "Orleans" in their names, so this one cannot be used.
        var state = new GrainState<UriBuilder>(new UriBuilder());

        InvalidOperationException e = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            Storage().WriteStateAsync("cart", _grain, state)
        );

        Assert.Contains("[GenerateSerializer]", e.Message, StringComparison.Ordinal);
        Assert.False((await ReadAsync(Storage())).RecordExists);
    }

    [Fact]
    public async Task Records_have_readable_keys_and_values()
    {
        await WriteAsync(Storage(), "milk");

        LatticeRecord? record = await _lattice.Client.GetAsync(Encoding.UTF8.GetBytes($"shop%2Feu/state/cart/{_grain}"));

        Assert.Contains("\"milk\"", record?.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_record_that_was_written_by_hand_is_read()
    {
        await _lattice.Client.PutAsync($"shop%2Feu/state/cart/{_grain}", "{ \"Item\": \"milk\" }");

        GrainState<Cart> read = await ReadAsync(Storage());

        Assert.Equal(("milk", true), (read.State!.Item, read.RecordExists));
        await Storage().WriteStateAsync("cart", _grain, read);
    }

    private IGrainStorage Storage(string provider = "Default") => _silo.Services.GetRequiredKeyedService<IGrainStorage>(provider);

    private async Task<GrainState<Cart>> WriteAsync(IGrainStorage storage, string item)
    {
        var state = new GrainState<Cart>(new Cart { Item = item });
        await storage.WriteStateAsync("cart", _grain, state);
        return state;
    }

    private async Task<GrainState<Cart>> ReadAsync(IGrainStorage storage, string name = "cart", GrainId? grain = null)
    {
        var state = new GrainState<Cart>();
        await storage.ReadStateAsync(name, grain ?? _grain, state);
        return state;
    }
}
