using System.Text;
using System.Text.Json;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.GrainData;

namespace Lattice.Client.Core.Erasures;

/// <summary>The kinds of records that belong to a grain or a stream.</summary>
internal enum OwnedKind
{
    State,
    Journal,
    TransactionalState,
    IndexEntry,
    Reminder,

    /// <summary>The state in which Orleans keeps the subscribers of a stream.</summary>
    Subscriptions,
    Event,
    DeadLetter,

    /// <summary>Says why an event is a dead letter. It belongs to the stream and to the subscriber.</summary>
    DeliveryError,

    /// <summary>Says that a state was copied from another store.</summary>
    CopyReceipt,

    /// <summary>An entry of the grain directory.</summary>
    Activation,
}

/// <summary>Whose data a record of the Orleans providers has. No prefix says that: <c>user/4</c> also begins <c>user/42</c>.</summary>
/// <param name="Service">Service id of the application.</param>
/// <param name="Kind">The kind of the record.</param>
/// <param name="Grain"><c>TYPE/KEY</c>.</param>
/// <param name="Stream">The stream.</param>
internal sealed record RecordOwner(string Service, OwnedKind Kind, string? Grain, StreamName? Stream = null)
{
    /// <summary>The key of a longer id may have a hash in its place.</summary>
    public const int MaxGrainBytes = RecordKey.MaxBytes / 2;

    // The key of such a grain is PROVIDER/NAMESPACE/KEY.
    private const string SubscriptionsType = "pubsubrendezvous";

    /// <summary>Returns null for any other record. Index entries, receipts and the records of queues need their values.</summary>
    public static RecordOwner? Of(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (Encoding.UTF8.GetString(key).Split('/', 3) is not [var escaped, var folder, var rest])
        {
            return null;
        }

        string service = Uri.UnescapeDataString(escaped);
        return folder switch
        {
            Folders.States when rest.Split('/', 4) is [Folders.Subscriptions, _, _, var stream] => new(
                service,
                OwnedKind.Subscriptions,
                After(1, rest),
                StreamName.Parse(stream)
            ),
            Folders.States => new(service, OwnedKind.State, After(1, rest)),
            Folders.StateParts => new StateParts(RecordKey.Prefix(service, folder)).FirstKeyOf(key) is { } first ? Of(first, []) : null,
            Folders.Journals => new(service, OwnedKind.Journal, InBraces(rest)),
            Folders.Durable when rest.Split('/', 3) is [_, "heads", var id] => new(service, OwnedKind.Journal, id),
            Folders.Durable when rest.Split('/', 3) is [_, "segments", var head] && head.LastIndexOf('}') is > 0 and var close => Of(
                Encoding.UTF8.GetBytes(head[1..close]),
                value: []
            ),
            Folders.Transactions => new(service, OwnedKind.TransactionalState, InBraces(rest)),
            Folders.Reminders => new(service, OwnedKind.Reminder, After(2, rest)),
            Folders.Directory => new(
                service,
                OwnedKind.Activation,
                After(1, rest),
                rest.Split('/', 4) is [_, SubscriptionsType, _, var name] ? StreamName.Parse(name) : null
            ),
            Folders.Indexes or Folders.UniqueIndexes when rest.Split('/', 5) is [_, _, _, "entries", _] => new(
                service,
                OwnedKind.IndexEntry,
                After(1, Encoding.UTF8.GetString(value))
            ),
            Folders.Moved => new(service, OwnedKind.CopyReceipt, PlainJson.TryRead(value.ToArray(), ReadGrain)),
            Folders.Streams => InQueue(service, rest.Split('/'), value),
            _ => null,
        };
    }

    private static string? After(int names, string text) => text.Split('/', names + 1).ElementAtOrDefault(names);

    /// <summary>Reads <c>{NAME/GRAIN}/…</c>. The grain's key may have braces too, but no name has one.</summary>
    private static string? InBraces(string text) =>
        text.LastIndexOf("}/", StringComparison.Ordinal) is > 0 and var close ? After(1, text[..close]) : null;

    private static RecordOwner? InQueue(string service, string[] names, ReadOnlySpan<byte> value) =>
        names switch
        {
            ["outbox", ..] or [_, _, "events", _] => new(service, OwnedKind.Event, Grain: null, StreamName.OfEvent(value)),
            [_, _, "dead", ..] => new(service, OwnedKind.DeadLetter, Grain: null, StreamName.OfEvent(value)),
            [_, _, "errors", ..] when PlainJson.TryRead(value.ToArray(), ReadError) is { } error => new(
                service,
                OwnedKind.DeliveryError,
                error.Subscriber,
                error.Stream is null ? null : StreamName.Parse(error.Stream)
            ),
            _ => null,
        };

    private static string? ReadGrain(JsonElement receipt) => receipt.GetProperty("grain").GetString();

    private static DeliveryError? ReadError(JsonElement json) => json.Deserialize(LayoutJson.Default.DeliveryError);
}
