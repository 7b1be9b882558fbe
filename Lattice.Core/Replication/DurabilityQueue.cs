using Lattice.Core.Consensus;
using Lattice.Core.Log;

namespace Lattice.Core.Replication;

/// <summary>An append to the log that has become durable.</summary>
/// <param name="Position">Last entry of the append; default: none.</param>
/// <param name="AppendedAt">Timestamp of the append.</param>
/// <param name="Messages">Messages that had to wait for the append.</param>
internal readonly record struct DurableAppend(LogPosition Position, long AppendedAt, IReadOnlyList<Message> Messages);

/// <summary>Appends that wait for a log flush, in order.</summary>
internal sealed class DurabilityQueue(WriteAheadLog wal, TimeProvider time)
{
    private readonly Queue<(long Sequence, DurableAppend Append)> _waiting = new();
    private long _lastSequence;

    /// <summary>Sequence number of the first append that waits for a log flush; null: none.</summary>
    public long? AwaitedSequence => _waiting.Count > 0 ? _waiting.Peek().Sequence : null;

    /// <param name="sequence">Sequence number in the log.</param>
    /// <param name="position">Last entry of the append; default: none.</param>
    /// <param name="messages">Messages that have to wait for the append.</param>
    public void Add(long sequence, LogPosition position, IReadOnlyList<Message> messages)
    {
        _lastSequence = sequence;
        Enqueue(sequence, new DurableAppend(position, time.GetTimestamp(), messages));
    }

    /// <summary>Adds messages that may depend on earlier appends.</summary>
    public void Add(IReadOnlyList<Message> messages) => Enqueue(_lastSequence, new DurableAppend(default, 0, messages));

    /// <summary>Removes the first append if it is durable.</summary>
    public bool TryTake(out DurableAppend durable)
    {
        bool isDurable = AwaitedSequence <= wal.DurableSequence;
        durable = isDurable ? _waiting.Dequeue().Append : default;
        return isDurable;
    }

    private void Enqueue(long sequence, DurableAppend append) => _waiting.Enqueue((sequence, append));
}
