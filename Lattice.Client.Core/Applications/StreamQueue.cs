using System.Globalization;
using System.Text;
using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Applications;

/// <summary>
/// Keys of a queue's records, all in one slot: <c>SERVICE/streams/{PROVIDER/NUMBER}/…</c>. The events are numbered from 1 on.
/// <c>last</c> has the number of the last event, and <c>delivered</c> the number up to which all events are delivered.
/// <c>base</c> is added to the numbers to form sequence tokens, which therefore grow although a restore takes the numbers back.
/// </summary>
internal sealed class StreamQueue
{
    private readonly byte[] _prefix;

    public StreamQueue(string service, string provider, int number)
    {
        (Name, Number) = (string.Create(CultureInfo.InvariantCulture, $"{provider}/{number}"), number);
        _prefix = [.. PrefixOfQueues(service, provider), .. EncodeNumber(number), .. "}/"u8];
        Last = [.. _prefix, .. "last"u8];
        Delivered = [.. _prefix, .. "delivered"u8];
        Events = [.. _prefix, .. "events/"u8];
        Base = [.. _prefix, .. "base"u8];
        Gate = [.. _prefix, .. "gate"u8];
        Cursors = [.. _prefix, .. "behind/"u8];
        DeadLetters = [.. _prefix, .. "dead/"u8];
        Unreadable = [.. DeadLetters, .. "unreadable/"u8];
        Saved = [.. PrefixOfSavedEvents(service, provider), .. EncodeNumber(number), (byte)'/'];
    }

    /// <summary>Name for messages.</summary>
    public string Name { get; }

    public int Number { get; }

    public byte[] Last { get; }

    public byte[] Delivered { get; }

    public byte[] Base { get; }

    /// <summary>
    /// Every append requires that this record is unchanged, and a publisher reads the layout again whenever it has changed. Its value says
    /// why the queue takes no events; it is empty or absent otherwise.
    /// </summary>
    public byte[] Gate { get; }

    /// <summary>Prefix of the events. Their keys are not in the order of their numbers.</summary>
    public byte[] Events { get; }

    /// <summary>Prefix of the records that say up to which number a subscriber has its events, if it can be behind the others.</summary>
    public byte[] Cursors { get; }

    /// <summary>Prefix of the events that could not be delivered.</summary>
    public byte[] DeadLetters { get; }

    /// <summary>Prefix of those dead letters that wait for a version that can read them.</summary>
    public byte[] Unreadable { get; }

    /// <summary>Prefix of the events that are on their way to the queue. They lie in the slots of their states.</summary>
    public byte[] Saved { get; }

    /// <summary>The keys continue with the number of a queue.</summary>
    public static byte[] PrefixOfQueues(string service, string provider) =>
        [.. RecordKey.Prefix(service, Folders.Streams), (byte)'{', .. RecordKey.Prefix(provider)];

    /// <inheritdoc cref="PrefixOfQueues"/>
    public static byte[] PrefixOfSavedEvents(string service, string provider) =>
        RecordKey.Prefix(service, Folders.Streams, "outbox", provider);

    /// <summary>Key of the number of an event's failed deliveries.</summary>
    public byte[] AttemptsOf(long number) => [.. _prefix, .. "attempts/"u8, .. EncodeNumber(number)];

    /// <summary>Key of a dead letter. The keys are in the order of the tokens.</summary>
    public byte[] DeadLetterOf(long token, bool isUnreadable) =>
        [.. isUnreadable ? Unreadable : DeadLetters, .. Encoding.ASCII.GetBytes(token.ToString("D19", CultureInfo.InvariantCulture))];

    /// <summary>Key of the <see cref="DeliveryError"/> of a dead letter.</summary>
    public byte[] ErrorOf(ReadOnlySpan<byte> deadLetter) => [.. _prefix, .. "errors/"u8, .. deadLetter[DeadLetters.Length..]];

    public byte[] CursorOf(string subscriber) => [.. Cursors, .. RecordKey.Prefix(subscriber)[..^1]];

    /// <summary>Reverses <see cref="CursorOf"/>.</summary>
    public string SubscriberOf(ScannedRecord cursor) => Uri.UnescapeDataString(Encoding.UTF8.GetString(cursor.Key.Span[Cursors.Length..]));

    /// <summary>Key of an event.</summary>
    public byte[] KeyOf(long number) => [.. Events, .. EncodeNumber(number)];

    public static byte[] EncodeNumber(long number) => Encoding.ASCII.GetBytes(number.ToString(CultureInfo.InvariantCulture));

    /// <summary>The condition that a record is as it was read.</summary>
    public static Condition IsUnchanged(byte[] key, LatticeRecord? record) =>
        record is null ? Condition.IsAbsent(key) : Condition.HasRevision(key, record.Revision);

    /// <summary>Returns the number in a record; 0 if there is no record.</summary>
    public static long NumberOf(LatticeRecord? record) =>
        record is null ? 0 : long.Parse(record.Value.Span, NumberStyles.None, CultureInfo.InvariantCulture);
}
