using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Protocol.Changes;

/// <summary>Kind of a change. The numbers are part of the state format and the wire format.</summary>
internal enum StoredChangeKind : byte
{
    Put = 1,
    Delete = 2,
    Expired = 3,

    /// <summary>Slots have moved. Their later changes are in another group, after the revision of this change.</summary>
    Moved = 4,

    /// <summary>A record has got another expiry, and keeps its value and its revision, which is the previous one.</summary>
    NewExpiry = 5,
}

/// <summary>A change in the history of a group (<c>docs/internals/watches.md</c>).</summary>
internal readonly record struct StoredChange(StoredChangeKind Kind, ReadOnlyMemory<byte> Key, ulong Revision)
{
    public ulong ExpiryMs { get; init; }

    public ReadOnlyMemory<byte> Value { get; init; }

    /// <summary>Revision of the replaced record; 0 if there was none.</summary>
    public ulong PreviousRevision { get; init; }

    /// <summary>Expiry and value of the replaced record; null if there was none, or they are omitted.</summary>
    public (ulong ExpiryMs, ReadOnlyMemory<byte> Value)? Previous { get; init; }

    /// <summary>The first segment of the key; empty for a move.</summary>
    public ReadOnlySpan<byte> Topic => ChangeQuery.TopicOf(Key.Span);

    /// <summary>Size of the key and both values.</summary>
    public int ContentBytes => Key.Length + Value.Length + (Previous?.Value.Length ?? 0);

    public static StoredChange Moved(SlotSet slots, uint target, ulong revision)
    {
        var writer = new WireWriter();
        writer.U32(target);
        slots.WriteTo(writer);
        return new StoredChange(StoredChangeKind.Moved, default, revision) { Value = writer.ToArray() };
    }

    public static StoredChange NewExpiry(ReadOnlyMemory<byte> key, ulong revision, ulong recordRevision, ulong expiryMs) =>
        new(StoredChangeKind.NewExpiry, key, revision) { ExpiryMs = expiryMs, PreviousRevision = recordRevision };

    public static StoredChange Read(ref FieldReader reader) =>
        new((StoredChangeKind)reader.U8(), reader.Bytes16(), reader.U64())
        {
            ExpiryMs = reader.U64(),
            Value = reader.Bytes32(),
            PreviousRevision = reader.U64(),
            Previous = reader.U8() == 0 ? null : (reader.U64(), reader.Bytes32()),
        };

    public (SlotSet Slots, uint Target) ReadMove()
    {
        var reader = new WireReader(Value.Span);
        uint target = reader.U32();
        return SlotSet.TryRead(ref reader, out SlotSet slots)
            ? (slots, target)
            : throw new WireFormatException("A move has invalid slots.");
    }

    public void WriteTo(WireWriter writer)
    {
        writer.U8((byte)Kind);
        writer.Bytes16(Key.Span);
        writer.U64(Revision);
        writer.U64(ExpiryMs);
        writer.Bytes32(Value.Span);
        writer.U64(PreviousRevision);
        writer.U8(Previous is null ? (byte)0 : (byte)1);
        if (Previous is { } previous)
        {
            writer.U64(previous.ExpiryMs);
            writer.Bytes32(previous.Value.Span);
        }
    }
}
