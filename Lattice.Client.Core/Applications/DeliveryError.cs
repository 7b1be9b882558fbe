using System.Text.Json;
using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Applications;

/// <summary>The record that says why an event is a dead letter, as JSON.</summary>
/// <param name="At">Time of the last attempt.</param>
/// <param name="Stream">The event's stream; null if the event cannot be read.</param>
/// <param name="Subscriber">The grain that has failed; null: unknown.</param>
/// <param name="Error">Type and message of the exception; null: unknown.</param>
internal sealed record DeliveryError(DateTimeOffset At, string? Stream, string? Subscriber, string? Error)
{
    private const int MaxErrorLength = 500;

    public static DeliveryError Of(Exception failure, DateTimeOffset at, string? stream, string? subscriber)
    {
        string text = $"{failure.GetType()}: {failure.Message}";
        return new DeliveryError(at, stream, subscriber, text.Length > MaxErrorLength ? $"{text[..MaxErrorLength]}…" : text);
    }

    public static DeliveryError? Decode(LatticeRecord? record) =>
        record is null ? null : JsonSerializer.Deserialize(record.Value.Span, LayoutJson.Default.DeliveryError);

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, LayoutJson.Default.DeliveryError);
}
