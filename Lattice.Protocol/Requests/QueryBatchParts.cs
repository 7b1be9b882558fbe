using Lattice.Grains.Requests;

namespace Lattice.Protocol.Requests;

/// <summary>Answers from different groups that make up the result of one query batch.</summary>
internal static class QueryBatchParts
{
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

    /// <summary>Encodes the result of gets.</summary>
    public static byte[] EncodeRecords(LatticeRecord?[] records)
    {
        WireWriter writer = BeginResult(records.Length);
        Array.ForEach(records, record => LatticeRecord.Write(writer, record));
        return writer.ToArray();
    }

    /// <summary>Encodes the result of a scan.</summary>
    public static byte[] EncodePage(ScanResult page)
    {
        WireWriter writer = BeginResult(answers: 1);
        writer.U32((uint)page.Records.Count);
        foreach (ScannedRecord found in page.Records)
        {
            writer.Bytes16(found.Key.Span);
            LatticeRecord.Write(writer, found.Record);
        }

        writer.Bytes16(page.Next.Span);
        return writer.ToArray();
    }

    /// <summary>The records may be of several groups, so the result names no applied entry.</summary>
    private static WireWriter BeginResult(int answers)
    {
        var writer = new WireWriter();
        writer.U8(QueryBatch.Version);
        writer.U64(0);
        writer.U32((uint)answers);
        return writer;
    }
}
