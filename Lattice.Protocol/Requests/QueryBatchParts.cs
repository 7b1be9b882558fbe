using Lattice.Protocol;

namespace Lattice.Grains.Requests;

/// <summary>Answers from different groups that make up the result of one query batch.</summary>
internal static class QueryBatchParts
{
    /// <summary>A record of a scan.</summary>
    /// <param name="Key">Its key.</param>
    /// <param name="Bytes">The encoded key and record.</param>
    public readonly record struct Scanned(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Bytes);

    /// <summary>Returns the keys of a batch of gets; null if it has other queries or is malformed.</summary>
    public static List<ReadOnlyMemory<byte>>? ReadKeys(ReadOnlyMemory<byte> batch)
    {
        try
        {
            var reader = new FieldReader(batch);
            reader.Version(QueryBatch.Version);
            var keys = new List<ReadOnlyMemory<byte>>();
            for (uint left = reader.U32(); left > 0; left--)
            {
                if ((QueryKind)reader.U8() != QueryKind.Get)
                {
                    return null;
                }

                keys.Add(reader.Bytes16());
            }

            return reader.Remaining == 0 ? keys : null;
        }
        catch (WireFormatException)
        {
            return null;
        }
    }

    /// <summary>Returns the page that a batch requests; null if it has other queries or is malformed.</summary>
    public static ScanPage? ReadPage(ReadOnlyMemory<byte> batch)
    {
        try
        {
            var reader = new FieldReader(batch);
            reader.Version(QueryBatch.Version);
            if (reader.U32() != 1 || (QueryKind)reader.U8() != QueryKind.Scan)
            {
                return null;
            }

            ReadOnlyMemory<byte> from = reader.Bytes16();
            ReadOnlyMemory<byte> to = reader.Bytes16();
            uint limit = reader.U32();
            _ = reader.U32();
            return new ScanPage(from, to, limit, reader.U8() != 0);
        }
        catch (WireFormatException)
        {
            return null;
        }
    }

    /// <summary>Returns the reason if the result says that the batch was rejected.</summary>
    public static RefusalReason RefusalOf(ReadOnlyMemory<byte> result)
    {
        var reader = new FieldReader(result);
        reader.Version(QueryBatch.Version);
        _ = reader.U64();
        return reader.U32() == QueryBatch.Refused ? (RefusalReason)reader.U16() : RefusalReason.None;
    }

    /// <summary>Returns the message of a rejected batch.</summary>
    public static string MessageOf(ReadOnlyMemory<byte> refusal) =>
        new FieldReader(refusal[(1 + sizeof(ulong) + sizeof(uint) + sizeof(ushort))..]).Text16();

    /// <summary>Returns the encoded records of a result of gets.</summary>
    public static List<ReadOnlyMemory<byte>> ReadRecords(ReadOnlyMemory<byte> result)
    {
        FieldReader reader = QueryBatch.Begin(result, out uint left);
        var records = new List<ReadOnlyMemory<byte>>();
        for (; left > 0; left--)
        {
            ReadOnlyMemory<byte> rest = reader.Rest;
            _ = LatticeRecord.Read(ref reader);
            records.Add(rest[..^reader.Remaining]);
        }

        return records;
    }

    /// <summary>Returns the records of a page, and the first key of the next one.</summary>
    public static (List<Scanned> Records, ReadOnlyMemory<byte> Next) ReadScanned(ReadOnlyMemory<byte> result)
    {
        FieldReader reader = QueryBatch.Begin(result, out _);
        var records = new List<Scanned>();
        for (uint left = reader.U32(); left > 0; left--)
        {
            ReadOnlyMemory<byte> rest = reader.Rest;
            ReadOnlyMemory<byte> key = reader.Bytes16();
            _ = LatticeRecord.Read(ref reader);
            records.Add(new Scanned(key, rest[..^reader.Remaining]));
        }

        return (records, reader.Bytes16());
    }

    /// <summary>Encodes the result of gets.</summary>
    /// <param name="applied">Index of an entry that the group of the batch has applied.</param>
    /// <param name="records">The encoded records.</param>
    public static byte[] EncodeRecords(ulong applied, IReadOnlyCollection<ReadOnlyMemory<byte>> records) =>
        Encode(applied, (uint)records.Count, records);

    /// <summary>Encodes a page of a scan.</summary>
    /// <param name="applied">Index of an entry that the group of the batch has applied.</param>
    /// <param name="records">The records in the order of their keys.</param>
    /// <param name="next">First key of the next page; empty if this is the last one.</param>
    public static byte[] EncodePage(ulong applied, IReadOnlyCollection<Scanned> records, ReadOnlyMemory<byte> next)
    {
        byte[] count = new byte[4];
        new FieldWriter(count).U32((uint)records.Count);
        byte[] end = new byte[2 + next.Length];
        new FieldWriter(end).Bytes16(next.Span);
        return Encode(applied, 1, [count, .. records.Select(record => record.Bytes), end]);
    }

    private static byte[] Encode(ulong applied, uint answers, IReadOnlyCollection<ReadOnlyMemory<byte>> pieces)
    {
        byte[] bytes = new byte[1 + 8 + 4 + pieces.Sum(piece => piece.Length)];
        var writer = new FieldWriter(bytes);
        writer.U8(QueryBatch.Version);
        writer.U64(applied);
        writer.U32(answers);
        foreach (ReadOnlyMemory<byte> piece in pieces)
        {
            writer.Raw(piece.Span);
        }

        return bytes;
    }
}
