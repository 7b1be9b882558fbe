using System.Buffers;
using Lattice.Client.Core.Applications;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Providers.Streams.Common;
using Orleans.Serialization;
using Orleans.Streams;

namespace Lattice.Orleans.Streams;

/// <summary>Events that were published together, as stored in one record.</summary>
[GenerateSerializer]
[Alias("Lattice.StreamEvents")]
internal sealed class StreamEvents : IBatchContainer
{
    [NonSerialized]
    private readonly IServiceProvider? _services;

    [NonSerialized]
    private DeliveryError? _error;

    /// <param name="services">Services of the process that has deserialized the events.</param>
    [GeneratedActivatorConstructor]
    public StreamEvents(IServiceProvider? services) => _services = services;

    [Id(0)]
    public StreamId StreamId { get; init; }

    [Id(1)]
    public List<object> Events { get; init; } = [];

    [Id(2)]
    public Dictionary<string, object>? RequestContext { get; init; }

    /// <summary>Number of the sequence token. Not stored.</summary>
    [Id(3)]
    public long Number { get; set; }

    /// <summary>The grain types that get the events, because all others have them already; null: all subscribers. Not stored.</summary>
    [Id(4)]
    public string[]? OnlyFor { get; set; }

    /// <summary>Why the last delivery has failed. Only the silo that reads the queue knows it.</summary>
    public DeliveryError? Error
    {
        get => _error;
        set => _error = value;
    }

    /// <summary>Orleans asks for the events in the context of the subscriber, and for its filters in that of the queue's agent.</summary>
    private bool IsForCaller =>
        OnlyFor is null
        || _services?.GetService<IGrainContextAccessor>()?.GrainContext?.GrainId is not { } caller
        || caller.IsSystemTarget()
        || OnlyFor.Contains(caller.Type.ToString());

    /// <summary>Encodes the events: one byte for the format, what Orleans' serializer writes, and the <see cref="EventTime"/>.</summary>
    public ReadOnlyMemory<byte> Encode(Serializer<StreamEvents> serializer, DateTimeOffset published)
    {
        var value = new ArrayBufferWriter<byte>();
        value.Write<byte>([RecordFormat.Current]);
        serializer.Serialize(this, value);
        EventTime.Append(value, published);
        return value.WrittenMemory;
    }

    /// <summary>Decodes a record.</summary>
    /// <param name="value">Value of the record.</param>
    /// <param name="number">Number of the sequence token.</param>
    /// <param name="serializer">Orleans' serializer.</param>
    public static StreamEvents Decode(ReadOnlyMemory<byte> value, long number, Serializer<StreamEvents> serializer)
    {
        StreamEvents events = serializer.Deserialize(value[1..])!;
        events.Number = number;
        return events;
    }

    /// <summary>Version of a record's format.</summary>
    public static int FormatOf(ReadOnlyMemory<byte> value) => value.IsEmpty ? 0 : value.Span[0];

    /// <inheritdoc/>
    public StreamSequenceToken SequenceToken => new EventSequenceTokenV2(Number);

    /// <inheritdoc/>
    public IEnumerable<Tuple<T, StreamSequenceToken>> GetEvents<T>() =>
        IsForCaller
            ? Events.OfType<T>().Select((item, i) => Tuple.Create<T, StreamSequenceToken>(item, new EventSequenceTokenV2(Number, i)))
            : [];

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
