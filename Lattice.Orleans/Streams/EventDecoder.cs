using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Orleans.Classes;
using Lattice.Orleans.Json;

namespace Lattice.Orleans.Streams;

/// <summary>A record of a queue with its events, or with the reason why this silo must not deliver them.</summary>
internal sealed record DecodedEvents(LatticeRecord Record, StreamId Stream, StreamEvents? Events, Exception? Failure);

/// <summary>Decodes the records of a queue, unless this silo lacks their classes, or would misread them.</summary>
internal sealed class EventDecoder(LatticeStreamAdapter streams)
{
    private const string Unreadable = "This version lacks a class of the event, or a member cannot hold its value.";

    /// <summary>The result has null for each missing record.</summary>
    /// <exception cref="LatticeException">The versions of a class could not be read.</exception>
    public async Task<DecodedEvents?[]> DecodeAsync(LatticeRecord?[] records, CancellationToken cancellation)
    {
        var decoded = new DecodedEvents?[records.Length];
        for (int i = 0; i < records.Length; i++)
        {
            decoded[i] = records[i] is { } record ? await DecodeAsync(record, cancellation).ConfigureAwait(false) : null;
        }

        return decoded;
    }

    public async Task<bool> CanReadAsync(LatticeRecord record, CancellationToken cancellation) =>
        (await DecodeAsync(record, cancellation).ConfigureAwait(false)).Failure is null;

    private async ValueTask<DecodedEvents> DecodeAsync(LatticeRecord record, CancellationToken cancellation)
    {
        StreamEvents events;
        IReadOnlyCollection<OwnClass> classes;
        bool mayHaveMoved;
        try
        {
            events = StreamEvents.Decode(record.Value, streams.Serializer);
            classes = streams.EventClasses.FindIn(events.Values);
            mayHaveMoved = !events.HasKnownClasses && classes.Count > 0 && !HasSameSections(record, events);
        }
        catch (Exception e)
        {
            return new DecodedEvents(
                record,
                StreamOfUnreadable(record),
                Events: null,
                new InvalidOperationException($"{Unreadable} {e.Message}", e)
            );
        }

        if (mayHaveMoved)
        {
            string reason =
                $"Lattice 0.6.0 has stored this event with another number of parameters, or with other base classes, in one of: "
                + $"{string.Join(", ", classes)}. Its values may belong to other members. Deploy the former classes until it is delivered.";
            return new DecodedEvents(record, events.StreamId, Events: null, new UndeclaredChangeException(reason));
        }

        try
        {
            await streams.Classes.RequireReadableAsync(classes, cancellation).ConfigureAwait(false);
            return new DecodedEvents(record, events.StreamId, events, Failure: null);
        }
        catch (UndeclaredChangeException e)
        {
            return new DecodedEvents(record, events.StreamId, Events: null, e);
        }
    }

    private bool HasSameSections(LatticeRecord stored, StreamEvents read) =>
        EventSections
            .LengthsIn(stored.Value, streams.Sessions)
            .SequenceEqual(EventSections.LengthsIn(read.Encode(streams.Serializer, published: default), streams.Sessions));

    private StreamId StreamOfUnreadable(LatticeRecord record)
    {
        try
        {
            return StreamEvents.StreamOf(record.Value, streams.Sessions);
        }
        catch (Exception)
        {
            // The reader logs why the record cannot be read.
            return StreamId.Create(ns: "", key: "unknown");
        }
    }
}
