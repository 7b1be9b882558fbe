using System.Buffers;
using Lattice.Client.Core.Applications;
using Orleans.Providers.Streams.Common;
using Orleans.Serialization;
using Orleans.Serialization.Buffers;
using Orleans.Serialization.Codecs;
using Orleans.Serialization.Session;
using Orleans.Streams;

namespace Lattice.Orleans.Streams;

/// <summary>Events that were published together, as stored in one record.</summary>
[GenerateSerializer]
[Alias("Lattice.StreamEvents")]
internal sealed class StreamEvents : IBatchContainer
{
    [NonSerialized]
    private (QueueAgent Agent, ReadEvent Read)? _offer;

    [Id(0)]
    public StreamId StreamId { get; init; }

    [Id(1)]
    public List<object> Events { get; init; } = [];

    [Id(2)]
    public Dictionary<string, object>? RequestContext { get; init; }

    /// <summary>Number of the sequence token. Not stored.</summary>
    [Id(3)]
    public long Number { get; set; }

    /// <summary>Set in a record without events. Version 0.6.0 sends another member with the id 4.</summary>
    [Id(5)]
    public SubscriptionChange? Change { get; init; }

    /// <summary>Whether its publisher has added the classes to the layout. Version 0.6.0 has not.</summary>
    [Id(6)]
    public bool HasKnownClasses { get; init; }

    /// <summary>All that it has of the application.</summary>
    public IEnumerable<object?> Values => RequestContext is null ? Events : Events.Concat(RequestContext.Values);

    /// <summary>Only the silo that reads the queue knows it.</summary>
    public (QueueAgent Agent, ReadEvent Read)? Offer
    {
        get => _offer;
        set => _offer = value;
    }

    /// <summary>Encodes the events: one byte for the format, what Orleans' serializer writes, and the <see cref="EventTime"/>.</summary>
    public ReadOnlyMemory<byte> Encode(Serializer<StreamEvents> serializer, DateTimeOffset published)
    {
        var value = new ArrayBufferWriter<byte>();
        value.Write<byte>([RecordFormat.Current]);
        serializer.Serialize(this, value);
        EventTime.Append(value, published);
        return value.WrittenMemory;
    }

    public static StreamEvents Decode(ReadOnlyMemory<byte> value, Serializer<StreamEvents> serializer) =>
        serializer.Deserialize(value[1..])!;

    /// <summary>Decodes only the first member of a record, which needs no type of the application.</summary>
    public static StreamId StreamOf(ReadOnlyMemory<byte> value, SerializerSessionPool sessions)
    {
        using SerializerSession session = sessions.GetSession();
        var reader = Reader.Create(value[1..], session);
        _ = reader.ReadFieldHeader();
        return session.CodecProvider.GetCodec<StreamId>().ReadValue(ref reader, reader.ReadFieldHeader());
    }

    /// <summary>Version of a record's format.</summary>
    public static int FormatOf(ReadOnlyMemory<byte> value) => value.IsEmpty ? 0 : value.Span[0];

    /// <inheritdoc/>
    public StreamSequenceToken SequenceToken => new EventSequenceTokenV2(Number);

    /// <inheritdoc/>
    public IEnumerable<Tuple<T, StreamSequenceToken>> GetEvents<T>() =>
        Events.OfType<T>().Select((item, i) => Tuple.Create<T, StreamSequenceToken>(item, new EventSequenceTokenV2(Number, i)));

    /// <inheritdoc/>
    public bool ImportRequestContext()
    {
        if (RequestContext is null)
        {
            return false;
        }

        RequestContextExtensions.Import(RequestContext);
        return true;
    }
}
