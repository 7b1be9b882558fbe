using System.Globalization;
using System.Net;
using System.Text;

namespace Lattice.Client.Core.Applications;

/// <summary>The records of the Orleans providers that nodes and commands treat in their own way.</summary>
internal enum RecordKind
{
    Other,
    Layout,

    /// <summary>The versions of the application's classes.</summary>
    Classes,

    /// <summary>A <see cref="SiloAnnouncement"/>.</summary>
    Silo,
    State,

    /// <summary>The state in which Orleans keeps the subscribers and readers of a stream.</summary>
    Subscriptions,
    Membership,
    Directory,
    IndexEntry,

    /// <summary>The progress of an index, or the record by which a silo announces that it has the index.</summary>
    IndexStatus,

    /// <summary>One of the counters <c>last</c>, <c>delivered</c> and <c>base</c> of a stream queue.</summary>
    QueuePosition,

    /// <summary>The <see cref="StreamQueue.Gate"/>.</summary>
    QueueGate,

    /// <summary>One of the <see cref="StreamQueue.Cursors"/>.</summary>
    SubscriberCursor,

    /// <summary>A stream namespace that has implicit subscribers, as version 0.5.0 stores it.</summary>
    SubscribedNamespace,

    /// <summary>Says that a grain or a stream is erased.</summary>
    Erasure,
}

/// <summary>
/// Recognizes the records of the Orleans providers. A key is read from its beginning, because its end may be any text, such as the key of a
/// grain. Values count too: <c>club/members/ann</c> may be any program's key.
/// </summary>
internal static class ProviderRecords
{
    public static RecordKind KindOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        NamesIn(key) switch
        {
            [_, Folders.Layout] when RecordTag.Layout.IsIn(value) => RecordKind.Layout,
            [_, Folders.Layout, Folders.Classes] when StateValue.HasTrailer(value) => RecordKind.Classes,
            [_, Folders.Silos, _, var silo, _] when IsSilo(silo) && RecordTag.Silo.IsIn(value) => RecordKind.Silo,
            [_, Folders.States, Folders.Subscriptions, _, _, ..] => RecordKind.Subscriptions,
            [_, Folders.States, _, _, _, ..] => RecordKind.State,
            [_, Folders.Members, _] when RecordTag.Membership.IsIn(value) => RecordKind.Membership,
            [_, Folders.Directory, _, _, ..] when RecordTag.Activation.IsIn(value) => RecordKind.Directory,
            [_, Folders.DirectoryCleanup, _, var silo] when IsSilo(silo) => RecordKind.Directory,
            [_, Folders.Indexes or Folders.UniqueIndexes, _, _, _, .. var rest] => KindInIndex(rest, value),
            [_, Folders.Streams, ['{', ..], [.., '}'], .. var rest] => KindInQueue(rest, value),
            [_, Folders.Streams, "subscribers", _] => RecordKind.SubscribedNamespace,
            [_, Folders.Erasures, "closed" or "done", { Length: RecordKey.HashLength }] => RecordKind.Erasure,
            _ => RecordKind.Other,
        };

    /// <summary>Returns the service id in a key that may hold data of grains; null for other keys.</summary>
    public static string? ServiceOfData(ReadOnlySpan<byte> key) =>
        NamesIn(key)
            is [
                _,
                Folders.States
                or Folders.Journals
                or Folders.Durable
                or Folders.Transactions
                or Folders.Reminders
                or Folders.Streams,
                _,
                ..,
            ]
            ? Uri.UnescapeDataString(Encoding.UTF8.GetString(key[..key.IndexOf((byte)'/')]))
            : null;

    // A standby asks for every written key, so the cheap test comes first.
    public static bool IsKeyOfErasure(ReadOnlySpan<byte> key) => key.IndexOf("{erasures}"u8) >= 0 && KindOf(key, []) == RecordKind.Erasure;

    // A standby asks for every key, so the cheap test comes first.
    public static bool IsKeyOfMembership(ReadOnlySpan<byte> key) =>
        key.IndexOf("/members/"u8) >= 0 && NamesIn(key) is [_, Folders.Members, _];

    public static bool IsMembership(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        IsKeyOfMembership(key) && RecordTag.Membership.IsIn(value);

    /// <summary>
    /// Whether the providers write the record to deliver stored events, to start a silo or to use its indexes. That adds hardly any bytes,
    /// and an application at its quota could not free any without it.
    /// </summary>
    /// <remarks>
    /// The move of a failed event is not among them. Its subscriber has probably failed because of the quota, so the event is better off
    /// in its queue than among the dead letters.
    /// </remarks>
    public static bool IsOfUpkeep(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        KindOf(key, value) switch
        {
            // Before Orleans delivers the first event of a stream, it adds the queue's reader to the stream's subscriptions.
            RecordKind.Subscriptions or RecordKind.SubscribedNamespace or RecordKind.IndexStatus or RecordKind.Erasure => true,
            RecordKind.Layout or RecordKind.Classes or RecordKind.Silo or RecordKind.QueueGate or RecordKind.SubscriberCursor => true,

            // A command that changes this counter appends an event.
            RecordKind.QueuePosition => !key.EndsWith("/last"u8),
            _ => false,
        };

    /// <summary>
    /// Whether a copy of the cluster gets another value for the record, or none (null). It has other silos and mirrors, and its silos would
    /// join the original ones. Its applications are paused, so that no reminder or event reaches a customer.
    /// </summary>
    public static bool ChangesInCopy(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, out byte[]? replacement)
    {
        RecordKind kind = KindOf(key, value);
        replacement = kind == RecordKind.Layout ? Layout.Pause(value) : null;
        return kind is RecordKind.Layout or RecordKind.Membership or RecordKind.Directory or RecordKind.Silo
            || MirrorHeartbeat.Keys.Contains(key);
    }

    private static string[] NamesIn(ReadOnlySpan<byte> key) => Encoding.Latin1.GetString(key).Split('/');

    private static RecordKind KindInIndex(string[] names, ReadOnlySpan<byte> value) =>
        names switch
        {
            ["progress"] when RecordTag.IndexProgress.IsIn(value) => RecordKind.IndexStatus,
            ["silos", _, var silo] when IsSilo(silo) => RecordKind.IndexStatus,
            _ => RecordKind.IndexEntry,
        };

    private static RecordKind KindInQueue(string[] names, ReadOnlySpan<byte> value) =>
        names switch
        {
            ["last" or "delivered" or "base"] when IsNumber(value) => RecordKind.QueuePosition,
            ["behind", _] when IsNumber(value) => RecordKind.SubscriberCursor,
            ["gate"] => RecordKind.QueueGate,
            _ => RecordKind.Other,
        };

    private static bool IsNumber(ReadOnlySpan<byte> value) => long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out _);

    /// <summary>Whether a name has the form ADDRESS:PORT@GENERATION.</summary>
    private static bool IsSilo(string name) => name.Split('@') is [var endpoint, _] && IPEndPoint.TryParse(endpoint, out _);
}
