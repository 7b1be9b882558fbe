using Lattice.Protocol;
using Lattice.Protocol.Requests;

namespace Lattice.Grains.Requests;

/// <summary>Request for a page of a scan.</summary>
/// <param name="From">First key, inclusive.</param>
/// <param name="To">Last key, exclusive; empty for no upper bound.</param>
/// <param name="Limit">Maximum number of records; 0 for the limit of the server.</param>
/// <param name="KeysOnly">Whether to omit the values.</param>
public sealed record ScanPage(ReadOnlyMemory<byte> From, ReadOnlyMemory<byte> To, uint Limit, bool KeysOnly)
{
    /// <summary>Whether a node may leave out all keys except the <see cref="PageQuery.EndsOf"/> the page.</summary>
    internal bool EndsOnly { get; init; }
}

/// <summary>A page of a scan.</summary>
/// <param name="Records">Records in key order.</param>
/// <param name="Next">First key of the next page; empty if this is the last page. Other pages can be empty, too.</param>
public sealed record ScanResult(IReadOnlyList<ScannedRecord> Records, ReadOnlyMemory<byte> Next);

/// <summary>A group rejected a query batch.</summary>
public sealed class QueryRefusedException(RefusalReason reason, string message) : Exception(message)
{
    /// <summary>Reason for the rejection.</summary>
    public RefusalReason Reason { get; } = reason;
}

/// <summary>Encodes query batches and decodes their results (<c>docs/internals/wire-format.md</c>).</summary>
public static class QueryBatch
{
    /// <summary>Version of a batch and of its result.</summary>
    internal const byte Version = 1;

    /// <summary>Stands for the number of answers if the batch was rejected.</summary>
    internal const uint Refused = uint.MaxValue;

    /// <summary>Encodes a batch of gets.</summary>
    public static byte[] EncodeGets(IReadOnlyList<ReadOnlyMemory<byte>> keys)
    {
        int size = 5;
        for (int i = 0; i < keys.Count; i++)
        {
            size += 3 + keys[i].Length;
        }

        byte[] batch = new byte[size];
        var writer = new FieldWriter(batch);
        writer.U8(Version);
        writer.U32((uint)keys.Count);
        for (int i = 0; i < keys.Count; i++)
        {
            writer.U8((byte)QueryKind.Get);
            writer.Bytes16(keys[i].Span);
        }

        return batch;
    }

    /// <summary>Encodes one page of a scan.</summary>
    public static byte[] EncodeScan(ScanPage page) => EncodeScan(page, slots: null);

    /// <param name="page">The page.</param>
    /// <param name="slots">Hash of the slots that the group has to own (<see cref="QueryKind.CheckSlots"/>); null: any.</param>
    internal static byte[] EncodeScan(ScanPage page, ulong? slots)
    {
        int check = slots is null ? 0 : 1 + 8;
        byte[] batch = new byte[5 + check + 1 + 2 + page.From.Length + 2 + page.To.Length + 4 + 4 + 1];
        var writer = new FieldWriter(batch);
        writer.U8(Version);
        writer.U32(slots is null ? 1U : 2U);
        if (slots is { } hash)
        {
            writer.U8((byte)QueryKind.CheckSlots);
            writer.U64(hash);
        }

        writer.U8((byte)QueryKind.Scan);
        writer.Bytes16(page.From.Span);
        writer.Bytes16(page.To.Span);
        writer.U32(page.Limit);
        writer.U32(0);
        writer.U8(page.EndsOnly ? PageQuery.EndsOnly : Convert.ToByte(page.KeysOnly));
        return batch;
    }

    /// <summary>Decodes the result of gets, in the order of the requested keys.</summary>
    /// <exception cref="QueryRefusedException">The batch was rejected.</exception>
    /// <exception cref="WireFormatException">The bytes are not a valid result.</exception>
    public static LatticeRecord?[] DecodeGets(ReadOnlyMemory<byte> bytes)
    {
        FieldReader reader = Begin(bytes, out uint count);
        var records = new LatticeRecord?[count];
        for (int i = 0; i < records.Length; i++)
        {
            records[i] = LatticeRecord.Read(ref reader);
        }

        reader.End();
        return records;
    }

    /// <summary>Decodes one page of a scan.</summary>
    /// <exception cref="QueryRefusedException">The batch was rejected.</exception>
    /// <exception cref="WireFormatException">The bytes are not a valid result.</exception>
    public static ScanResult DecodeScan(ReadOnlyMemory<byte> bytes)
    {
        FieldReader reader = Begin(bytes, out _);
        ScanResult page = ReadPage(ref reader);
        reader.End();
        return page;
    }

    /// <summary>Returns the index of the last log entry that was applied when the group executed a query batch.</summary>
    /// <exception cref="WireFormatException">The bytes are not a valid result.</exception>
    public static ulong AppliedIndexOf(ReadOnlyMemory<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        reader.Version(Version);
        return reader.U64();
    }

    /// <summary>Encodes the result of a rejected batch.</summary>
    internal static byte[] EncodeRefusal(ulong applied, RefusalReason reason, string message)
    {
        var writer = new WireWriter();
        writer.U8(Version);
        writer.U64(applied);
        writer.U32(Refused);
        writer.U16((ushort)reason);
        writer.Bytes16(System.Text.Encoding.UTF8.GetBytes(message));
        return writer.ToArray();
    }

    /// <summary>Encodes the result of a scan without values and expiries.</summary>
    internal static byte[] EncodeKeys(ulong applied, IReadOnlyList<ScannedRecord> records, ReadOnlySpan<byte> next)
    {
        var writer = new WireWriter();
        writer.U8(Version);
        writer.U64(applied);
        writer.U32(1);
        writer.U32((uint)records.Count);
        foreach (ScannedRecord found in records)
        {
            writer.Bytes16(found.Key.Span);
            writer.U8(1);
            writer.U64(found.Record.Revision);
            writer.U64(0);
            writer.Bytes32([]);
        }

        writer.Bytes16(next);
        return writer.ToArray();
    }

    /// <summary>Opens a result. The reader is at the first answer.</summary>
    internal static FieldReader Begin(ReadOnlyMemory<byte> bytes, out uint count)
    {
        var reader = new FieldReader(bytes);
        reader.Version(Version);
        _ = reader.U64();
        count = reader.U32();
        if (count == Refused)
        {
            var reason = (RefusalReason)reader.U16();
            throw new QueryRefusedException(reason, reader.Text16());
        }

        if (count > bytes.Length)
        {
            throw new WireFormatException($"The response claims {count} results in {bytes.Length} bytes: it was corrupted in transit.");
        }

        return reader;
    }

    /// <summary>Decodes the answer to a scan.</summary>
    internal static ScanResult ReadPage(ref FieldReader reader)
    {
        uint count = reader.U32();
        var records = new List<ScannedRecord>();
        for (uint i = 0; i < count; i++)
        {
            ReadOnlyMemory<byte> key = reader.Bytes16();
            records.Add(
                new ScannedRecord(
                    key,
                    LatticeRecord.Read(ref reader)
                        ?? throw new WireFormatException("The response to a scan contains an absent record: it was corrupted in transit.")
                )
            );
        }

        return new ScanResult(records, reader.Bytes16());
    }
}
