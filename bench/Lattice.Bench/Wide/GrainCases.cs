using Lattice.Bench.Grains;
using Lattice.Orleans;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;
using Orleans.Streams;
using static Lattice.Bench.Wide.WideCase;

namespace Lattice.Bench.Wide;

/// <summary>The providers of a silo.</summary>
internal sealed class GrainCases(IServiceProvider silo)
{
    private readonly IGrainFactory _grains = silo.GetRequiredService<IGrainFactory>();
    private readonly IGrainStorage _storage = silo.GetRequiredKeyedService<IGrainStorage>("indexed");
    private readonly LatticeGrainStates _states = silo.GetRequiredKeyedService<LatticeGrainStates>("indexed");
    private long _lastKey;

    public WideCase[] All =>
        [
            Of("Orleans", "write a state of N bytes", 7000, (_, n) => WriteAsync<PlainGrain>(n, publishes: false)),
            Of("Orleans", "the same with an index and an event", 7000, (_, n) => WriteAsync<IndexedGrain>(n, publishes: true)),
            After(FillAsync, "Orleans", "first 20 of N states with one value", 700, (_, n) =>
                _states.FindAsync<Item>("owner", -n).Take(20).CountAsync().AsTask()
            ),
            Of("Orleans", "append N events to a journal", 7, (_, n) => _grains.GetGrain<IJournalGrain>(n).Append(new Item(1, "event"), n)),
            new("Orleans", "an event of N bytes, until its subscriber has it", 700, SubscribeAsync),
        ];

    private Task WriteAsync<TGrain>(int bytes, bool publishes) =>
        _grains
            .GetGrain<IWriterGrain>(bytes, typeof(TGrain).FullName)
            .Write(new Item(Random.Shared.Next(), new string('v', bytes)), publishes);

    private Task FillAsync(string name, int count) => RepeatAsync(count, _ =>
        {
            IdSpan key = GrainIdKeyExtensions.CreateIntegerKey(1_000_000 + Interlocked.Increment(ref _lastKey));
            return _storage.WriteStateAsync(
                "item",
                GrainId.Create(GrainType.Create("indexed"), key),
                new GrainState<Item>(new(-count, name))
            );
        });

    private async Task<Func<Task>> SubscribeAsync(string name, int bytes)
    {
        IAsyncStream<string> stream = silo.GetRequiredService<IClusterClient>().GetStreamProvider("events").GetStream<string>("wide", name);
        var arrived = new TaskCompletionSource();
        await stream.SubscribeAsync(Receive);
        return () =>
        {
            arrived = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return Task.WhenAll(arrived.Task, stream.OnNextAsync(new string('v', bytes)));
        };

        Task Receive(string item, StreamSequenceToken? token) => Task.FromResult(arrived.TrySetResult());
    }
}
