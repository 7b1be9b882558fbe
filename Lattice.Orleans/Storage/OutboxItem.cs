using Lattice.Grains.Requests;
using Lattice.Orleans.Streams;

namespace Lattice.Orleans.Storage;

/// <summary>A component of an activation that has a <see cref="StateOutbox{TState}"/>.</summary>
internal sealed class OutboxItems<TState> : List<OutboxItem>;

/// <summary>Waits in a <see cref="StateOutbox{TState}"/>.</summary>
internal abstract class OutboxItem
{
    /// <summary>Ids of the writes with this item whose outcome is unknown.</summary>
    public List<string?> Attempts { get; } = [];
}

internal sealed class OutboxEvent(StreamQueueWriter writer, ReadOnlyMemory<byte> value) : OutboxItem
{
    public StreamQueueWriter Writer => writer;

    public ReadOnlyMemory<byte> Value => value;
}

internal sealed class OutboxReminder(ReminderEntry entry, Operation put) : OutboxItem
{
    public ReminderEntry Entry => entry;

    public Operation Put => put;
}
