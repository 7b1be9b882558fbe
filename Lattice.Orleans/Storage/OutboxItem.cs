using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Orleans.Classes;
using Lattice.Orleans.Streams;

namespace Lattice.Orleans.Storage;

/// <summary>Waits in a <see cref="StateOutbox{TState}"/>.</summary>
internal abstract class OutboxItem(LatticeProviderOptions provider)
{
    /// <summary>The provider that will read the item.</summary>
    public LatticeProviderOptions Provider => provider;

    /// <summary>Ids of writes whose outcome is unknown. If the state's record has one of them, the item is stored.</summary>
    public List<string?> Attempts { get; } = [];
}

/// <summary>An event in the form in which it can move to another silo.</summary>
[GenerateSerializer, Alias("lattice.published-event")]
internal sealed record PublishedEvent(string Provider, StreamId Stream, ReadOnlyMemory<byte> Value);

internal sealed class OutboxEvent(PublishedEvent published, LatticeStreamAdapter streams) : OutboxItem(streams.Layout.Options)
{
    public PublishedEvent Published => published;

    public LatticeStreamAdapter Streams => streams;

    /// <summary>Empty after a migration. The silo that reads the event then adds its classes to the layout.</summary>
    public IReadOnlyCollection<OwnClass> Classes { get; init; } = [];

    /// <summary>Set by <see cref="Follow"/>.</summary>
    public StreamQueueWriter Writer { get; private set; } = null!;

    /// <summary>Null if the write of the state itself appends the event to its queue.</summary>
    public OutboxRelay? Relay { get; private set; }

    public ReadOnlyMemory<byte> Value => published.Value;

    public void Follow(QueuePlan plan) =>
        (Writer, Relay) = (streams.WriterOf(published.Stream, plan), streams.RelayOf(published.Stream, plan));
}

internal sealed class OutboxReminder(ReminderEntry entry, Operation put, LatticeProviderOptions provider) : OutboxItem(provider)
{
    public ReminderEntry Entry => entry;

    public Operation Put => put;
}
