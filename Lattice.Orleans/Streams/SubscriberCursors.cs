using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Microsoft.Extensions.Logging;

namespace Lattice.Orleans.Streams;

/// <summary>
/// Knows the subscriber classes that are behind the others in one queue. An event that an absent class subscribes to is delivered to the
/// others, but not deleted. When the class returns, the reader begins at its cursor, and offers those events to that class alone.
/// </summary>
internal sealed partial class SubscriberCursors(StreamQueue queue, SubscriberView view, ILogger logger)
{
    // For each class, the number up to which it has its events.
    private Dictionary<string, long> _stored = [];

    // Cursors that have to be stored before the record 'delivered' passes them.
    private readonly Dictionary<string, long> _new = [];

    public SubscriberView View => view;

    public bool HasAny => _stored.Count > 0;

    /// <summary>Whether another reader has changed the cursor of a class that can catch up. This one may have passed its events.</summary>
    public bool NeedsRestart { get; private set; }

    public async Task ReloadAsync(ILatticeClient lattice)
    {
        Dictionary<string, long> before = _stored;
        _stored = await lattice
            .ScanAsync(queue.Cursors, KeyRange.Prefix(queue.Cursors).To)
            .ToDictionaryAsync(queue.SubscriberOf, cursor => StreamQueue.NumberOf(cursor.Record), StringComparer.Ordinal)
            .ConfigureAwait(false);
        NeedsRestart |= _stored.Except(before).Any(cursor => view.CanCatchUp(cursor.Key));
    }

    /// <summary>Returns the number after which the reader has to begin.</summary>
    public long StartAt(long delivered) =>
        _stored.Where(cursor => view.CanCatchUp(cursor.Key)).Select(cursor => cursor.Value).Append(delivered).Min();

    /// <summary>Call this when the reader begins anew. It reads the events of the unstored cursors again.</summary>
    public void Restart()
    {
        _new.Clear();
        NeedsRestart = false;
    }

    /// <summary>Returns the running classes that lack an event which the others have received.</summary>
    public string[] RecipientsOf(long number, StreamId stream) =>
        [.. BehindOf(number).Where(subscriber => view.CanCatchUp(subscriber) && view.Subscribes(subscriber, stream))];

    /// <summary>Returns whether an event has to stay for an absent class, after all running classes have it.</summary>
    public bool Keeps(ReadEvent read)
    {
        if (read.IsReplayed)
        {
            // The layout may not have a class yet whose cursor a restore has brought.
            return BehindOf(read.Number)
                .Any(subscriber => !view.IsKnown(subscriber) || (!view.CanCatchUp(subscriber) && view.Subscribes(subscriber, read.Stream)));
        }

        string[] waiting = [.. view.Absent.Where(subscriber => view.Subscribes(subscriber, read.Stream))];
        foreach (string subscriber in waiting.Where(subscriber => !_stored.ContainsKey(subscriber) || _stored[subscriber] >= read.Number))
        {
            if (_new.TryAdd(subscriber, read.Number - 1))
            {
                LogAbsent(subscriber, queue.Name);
            }
        }

        return waiting.Length > 0;
    }

    /// <summary>Returns the changes of the cursors when all events up to a number are settled. A cursor of null is deleted.</summary>
    /// <param name="settled">The number.</param>
    /// <param name="delivered">The value of the record <c>delivered</c>.</param>
    public (string Subscriber, long? Cursor)[] ChangesAt(long settled, long delivered) =>
        [
            .. _new.Select(cursor => (cursor.Key, (long?)cursor.Value)),
            .. _stored
                .Where(cursor => view.CanCatchUp(cursor.Key) && (cursor.Value < settled || settled >= delivered))
                .Select(cursor => (cursor.Key, settled < delivered ? settled : default(long?))),
        ];

    public Operation Write((string Subscriber, long? Cursor) change) =>
        change.Cursor is { } cursor
            ? Operation.Put(queue.CursorOf(change.Subscriber), StreamQueue.EncodeNumber(cursor))
            : Operation.Delete(queue.CursorOf(change.Subscriber));

    public void NoteStored((string Subscriber, long? Cursor)[] changes)
    {
        foreach ((string subscriber, long? cursor) in changes)
        {
            _new.Remove(subscriber);
            _stored.Remove(subscriber);
            if (cursor is not null)
            {
                _stored[subscriber] = cursor.Value;
            }
        }
    }

    private IEnumerable<string> BehindOf(long number) => _stored.Where(cursor => cursor.Value < number).Select(cursor => cursor.Key);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "No running silo has the implicit subscriber '{Subscriber}'. Its events in the stream queue '{Queue}' are kept until it "
            + "returns. If the class was removed or renamed, run 'lattice applications forget-subscriber'"
    )]
    private partial void LogAbsent(string subscriber, string queue);
}
