using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Microsoft.Extensions.Logging;

namespace Lattice.Orleans.Streams;

/// <summary>
/// Knows the subscribers that are behind the others in one queue. An event that an absent class subscribes to is delivered to the others,
/// but not deleted. When the class returns, the reader begins at its cursor, and offers those events to that class alone.
/// </summary>
/// <remarks>
/// For the first set of silos, each later set is an absent subscriber of all streams. A later set only catches up: it reads the kept
/// events, and moves its own cursor and those of the classes that it has. Only the first set creates and deletes cursors of classes.
/// </remarks>
internal sealed partial class SubscriberCursors(StreamQueue queue, SubscriberView view, ILogger logger)
{
    // For each subscriber, the number up to which it has its events. That of a later set is its own position instead.
    private Dictionary<string, long> _stored = [];

    // Cursors that have to be stored before the record 'delivered' passes them.
    private readonly Dictionary<string, long> _new = [];

    public SubscriberView View => view;

    /// <summary>Key of the number up to which this set has delivered the events.</summary>
    public byte[] Position { get; } = view.Place.IsFirst ? queue.Delivered : queue.CursorOf(view.Place.Own);

    /// <summary>Key of the number up to which there are events for this set.</summary>
    public byte[] End => view.Place.IsFirst ? queue.Last : queue.Delivered;

    public bool HasAny => _stored.Count > 0;

    /// <summary>Whether a subscriber that can catch up lacks events that this reader has passed.</summary>
    public bool NeedsRestart { get; private set; }

    /// <summary>
    /// A later set without a cursor lacks nothing so far: the first set stores one before it passes an event for that set.
    /// </summary>
    public async Task<LatticeRecord?> ReadPositionAsync(ILatticeClient lattice)
    {
        LatticeRecord? position = await lattice.GetAsync(Position).ConfigureAwait(false);
        if (position is not null || view.Place.IsFirst)
        {
            return position;
        }

        long delivered = StreamQueue.NumberOf(await lattice.GetAsync(queue.Delivered).ConfigureAwait(false));
        var create = new Command([Condition.IsAbsent(Position)], [Operation.Put(Position, StreamQueue.EncodeNumber(delivered))]);
        await lattice.ExecuteAsync(create).ConfigureAwait(false);
        return await lattice.GetAsync(Position).ConfigureAwait(false);
    }

    /// <param name="lattice">The client.</param>
    /// <param name="lastRead">Number of the last event that the reader has passed.</param>
    public async Task ReloadAsync(ILatticeClient lattice, long lastRead)
    {
        Dictionary<string, long> before = _stored;
        _stored = await lattice
            .ScanAsync(queue.Cursors, KeyRange.Prefix(queue.Cursors).To)
            .ToDictionaryAsync(queue.SubscriberOf, cursor => StreamQueue.NumberOf(cursor.Record), StringComparer.Ordinal)
            .ConfigureAwait(false);
        if (!view.Place.IsFirst)
        {
            _stored.Remove(view.Place.Own);
        }

        NeedsRestart |= _stored.Any(cursor =>
            cursor.Value < Math.Min(lastRead, before.GetValueOrDefault(cursor.Key, lastRead)) && view.CanCatchUp(cursor.Key)
        );
    }

    /// <summary>
    /// Returns the number up to which the earlier sets have delivered the events. So the last set is the one that deletes them.
    /// </summary>
    public long LimitTo(long end) => view.Place.Earlier.Skip(1).Select(set => _stored.GetValueOrDefault(set, end)).Append(end).Min();

    /// <summary>Returns the number after which the reader has to begin.</summary>
    public long StartAt(long delivered) =>
        _stored.Where(cursor => view.CanCatchUp(cursor.Key)).Select(cursor => cursor.Value).Append(delivered).Min();

    /// <summary>Call this when the reader begins anew. It reads the events of the unstored cursors again.</summary>
    public void Restart()
    {
        _new.Clear();
        NeedsRestart = false;
    }

    /// <summary>Returns the subscribers in this set that lack an event which others have received; null if it is for all.</summary>
    /// <param name="number">Number of the event.</param>
    /// <param name="stream">Its stream.</param>
    /// <param name="position">The value of <see cref="Position"/>.</param>
    public string[]? RecipientsOf(long number, StreamId stream, long position)
    {
        bool isNew = number > position;
        if (isNew && view.Place.IsFirst)
        {
            return null;
        }

        IEnumerable<string> behind = BehindOf(number)
            .Where(subscriber => view.CanCatchUp(subscriber) && view.Subscribes(subscriber, stream));
        return isNew ? [.. behind, view.Place.Own] : [.. behind];
    }

    /// <summary>Returns whether an event has to stay for an absent subscriber, after this set has delivered it.</summary>
    public bool Keeps(ReadEvent read)
    {
        if (read.IsReplayed)
        {
            // The layout has no explicit subscribers, and may not have a class yet whose cursor a restore has brought.
            return BehindOf(read.Number)
                .Any(subscriber => !view.IsKnown(subscriber) || (!view.CanCatchUp(subscriber) && view.Subscribes(subscriber, read.Stream)));
        }

        string[] waiting =
        [
            .. view.Absent.Where(subscriber => view.Subscribes(subscriber, read.Stream)),
            .. read.Missed.Where(subscriber => !view.CanCatchUp(subscriber)),
        ];
        foreach (string subscriber in waiting.Where(subscriber => !_stored.ContainsKey(subscriber) || _stored[subscriber] >= read.Number))
        {
            if (_new.TryAdd(subscriber, read.Number - 1) && view.Place.IsAlone)
            {
                LogAbsent(subscriber, queue.Name);
            }

            // A failed event comes here after the delivered ones that follow it.
            _new[subscriber] = Math.Min(_new[subscriber], read.Number - 1);
        }

        return waiting.Length > 0;
    }

    /// <summary>Returns the changes of the cursors when all events up to a number are settled. A cursor of null is deleted.</summary>
    /// <param name="settled">The number.</param>
    /// <param name="position">The value of <see cref="Position"/>.</param>
    public (string Subscriber, long? Cursor)[] ChangesAt(long settled, long position)
    {
        bool areNeeded = settled < position || !view.Place.IsFirst;
        return
        [
            .. _new.Select(cursor => (cursor.Key, (long?)cursor.Value)),
            .. _stored
                .Where(cursor => view.CanCatchUp(cursor.Key) && (cursor.Value < settled || !areNeeded))
                .Select(cursor => (cursor.Key, areNeeded ? settled : default(long?))),
        ];
    }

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
        Message = "No running silo has the subscriber '{Subscriber}'. Its events in the stream queue '{Queue}' are kept until it "
            + "returns. If the class was removed or renamed, run 'lattice applications forget-subscriber'"
    )]
    private partial void LogAbsent(string subscriber, string queue);
}
