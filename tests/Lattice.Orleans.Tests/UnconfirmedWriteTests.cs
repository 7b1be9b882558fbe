using Lattice.Client;
using Lattice.Grains.Requests;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Storage;

namespace Lattice.Orleans.Tests;

/// <summary>A write is applied, but its answer is lost. The grain gets a timeout and keeps its old ETag.</summary>
[Collection(LatticeCluster.Name)]
public sealed class UnconfirmedWriteTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly LatticeFixture _lattice;
    private readonly OneWayLink _link;
    private readonly IHost _silo;
    private readonly string _service = LatticeFixture.NewService();
    private readonly GrainId _grain = GrainId.Create("cart", "42");

    public UnconfirmedWriteTests(LatticeFixture lattice)
    {
        _lattice = lattice;
        _link = new OneWayLink(lattice.Gateway);
        _silo = lattice.BuildSilo(silo => silo.AddLatticeGrainStorage("carts", o =>
                {
                    o.DeleteStateOnClear = true;
                    o.Client = new LatticeClientOptions
                    {
                        ClusterName = "test",
                        Gateways = { _link.Address },
                        RequestTimeout = TimeSpan.FromSeconds(3),
                    };
                }), _service);
    }

    private IGrainStorage Storage => _silo.Services.GetRequiredKeyedService<IGrainStorage>("carts");

    public void Dispose()
    {
        _silo.Dispose();
        _link.Dispose();
    }

    [Fact]
    public async Task The_next_write_of_the_grain_succeeds()
    {
        GrainState<Cart> state = await WriteAsync("milk");

        await LoseAnswerAsync(state, item: "tea");
        state.State = new Cart { Item = "coffee" };
        await RepeatAsync(() => Storage.WriteStateAsync("cart", _grain, state));

        Assert.Contains("coffee", (await StoredAsync())?.Text, StringComparison.Ordinal);
        await Storage.WriteStateAsync("cart", _grain, state);
    }

    [Fact]
    public async Task The_grain_can_clear_its_state_and_write_again()
    {
        GrainState<Cart> state = await WriteAsync("milk");

        await LoseAnswerAsync(state, item: "tea");
        await RepeatAsync(() => Storage.ClearStateAsync("cart", _grain, state));
        Assert.Null(await StoredAsync());

        await LoseAnswerAsync(state, item: "coffee");
        await RepeatAsync(() => Storage.WriteStateAsync("cart", _grain, state));
        Assert.Contains("coffee", (await StoredAsync())?.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_change_by_another_activation_is_still_a_conflict()
    {
        GrainState<Cart> state = await WriteAsync("milk");

        await LoseAnswerAsync(state, item: "tea");

        // Even with the same content.
        using IHost silo = _lattice.BuildSilo(s => s.AddLatticeGrainStorage("carts"), _service);
        IGrainStorage storage = silo.Services.GetRequiredKeyedService<IGrainStorage>("carts");
        var other = new GrainState<Cart>();
        await storage.ReadStateAsync("cart", _grain, other);
        Assert.Equal("tea", other.State!.Item);
        await storage.WriteStateAsync("cart", _grain, other);

        await Assert.ThrowsAsync<InconsistentStateException>(() => RepeatAsync(() => Storage.WriteStateAsync("cart", _grain, state)));
    }

    private string Key => $"{_service}/state/cart/{_grain}";

    private Task<LatticeRecord?> StoredAsync() => _lattice.Client.GetAsync(Key);

    private async Task<GrainState<Cart>> WriteAsync(string item)
    {
        var state = new GrainState<Cart>(new Cart { Item = item });

        // The first call also connects and checks the classes, which may take longer than the short timeout of these tests.
        await RepeatAsync(() => Storage.WriteStateAsync("cart", _grain, state));
        return state;
    }

    private async Task LoseAnswerAsync(GrainState<Cart> state, string item)
    {
        string? known = state.ETag;
        state.State = new Cart { Item = item };
        _link.LosesAnswers = true;
        await Assert.ThrowsAsync<LatticeTimeoutException>(() => Storage.WriteStateAsync("cart", _grain, state));
        _link.LosesAnswers = false;

        Assert.Equal(known, state.ETag);
        await Eventually.HoldsAsync(StoredAsync, stored => stored?.Text.Contains(item) == true, Timeout, "the write is applied");
    }

    /// <summary>Repeats a call like a grain, while the client connects again.</summary>
    private static async Task RepeatAsync(Func<Task> call)
    {
        using var deadline = new CancellationTokenSource(Timeout);
        while (true)
        {
            try
            {
                await call();
                return;
            }
            catch (LatticeException) when (!deadline.IsCancellationRequested)
            {
                continue;
            }
        }
    }
}
