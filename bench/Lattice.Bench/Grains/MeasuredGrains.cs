using Lattice.Orleans;
using Orleans.EventSourcing;
using Orleans.Streams;

namespace Lattice.Bench.Grains;

[GenerateSerializer, Alias("lattice.bench.item")]
internal sealed record Item(long Owner, string Text);

[Alias("lattice.bench.writer")]
internal interface IWriterGrain : IGrainWithIntegerKey
{
    [Alias("write")]
    Task Write(Item item, bool publishes);
}

[Alias("lattice.bench.journal")]
internal interface IJournalGrain : IGrainWithIntegerKey
{
    [Alias("append")]
    Task Append(Item item, int count);
}

[GenerateSerializer, Alias("lattice.bench.total")]
internal sealed class Total
{
    [Id(0)]
    public long Sum { get; set; }
}

internal abstract class WriterGrain(IPersistentState<Item> state, StateOutbox<Item>? outbox, string streams = "events")
    : Grain,
        IWriterGrain
{
    public Task Write(Item item, bool publishes)
    {
        state.State = item;
        if (publishes)
        {
            outbox!.Publish(this.GetStreamProvider(streams).GetStream<long>("items", this.GetPrimaryKeyLong()), item.Owner);
        }

        return state.WriteStateAsync();
    }
}

internal sealed class PlainGrain([PersistentState("item", "plain")] IPersistentState<Item> state) : WriterGrain(state, null);

internal sealed class CompressedGrain([PersistentState("item", "compressed")] IPersistentState<Item> state) : WriterGrain(state, null);

internal sealed class IndexedGrain([PersistentState("item", "indexed")] IPersistentState<Item> state, StateOutbox<Item> outbox)
    : WriterGrain(state, outbox);

internal sealed class LocalGrain([PersistentState("item", "local")] IPersistentState<Item> state, StateOutbox<Item> outbox)
    : WriterGrain(state, outbox, streams: "relayed");

internal sealed class JournalGrain : JournaledGrain<Total, Item>, IJournalGrain
{
    public Task Append(Item item, int count)
    {
        RaiseEvents(Enumerable.Repeat(item, count));
        return ConfirmEvents();
    }

    protected override void TransitionState(Total state, Item @event) => state.Sum += @event.Owner;
}
