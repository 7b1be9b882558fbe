using System.Buffers.Binary;
using Lattice.Grains.Requests;

namespace Lattice.Protocol.Requests;

/// <summary>A query batch with one page of a scan, and its small form for the <see cref="PageLane"/>.</summary>
internal static class PageQuery
{
    /// <summary>With this limit of bytes, a page also ends before a first record that exceeds it.</summary>
    public const uint SmallBytes = (16 << 10) - 1;

    /// <summary>In place of the flag for keys only. Nodes of 0.6.0 take it for that flag, and return all keys.</summary>
    public const byte EndsOnly = 2;

    private const int RecordsAtEachEnd = 4;

    // The limits of records and of bytes, and the flag for values, end the batch.
    private const int RecordsFromEnd = 4 + 4 + 1;
    private const int BytesFromEnd = 4 + 1;

    public static bool Is(ReadOnlySpan<byte> batch)
    {
        var reader = new WireReader(batch);
        bool isKnown = reader.U8() == QueryBatch.Version;
        uint count = reader.U32();
        if (count == 2 && (QueryKind)reader.U8() == QueryKind.CheckSlots)
        {
            reader.U64();
            count--;
        }

        if (!isKnown || count != 1 || (QueryKind)reader.U8() != QueryKind.Scan)
        {
            return false;
        }

        reader.Bytes16();
        reader.Bytes16();
        return !reader.Failed && reader.Remaining == RecordsFromEnd;
    }

    /// <summary>Whether a page has a limit of bytes that is small.</summary>
    public static bool IsSmall(ReadOnlySpan<byte> page) =>
        BinaryPrimitives.ReadUInt32LittleEndian(page[^BytesFromEnd..]) is > 0 and <= SmallBytes;

    /// <summary>Reduces the result of a page to the keys with the lowest and the highest revisions.</summary>
    public static ReadOnlyMemory<byte> EndsOf(ReadOnlyMemory<byte> result)
    {
        if (QueryBatchParts.RefusalOf(result) != RefusalReason.None)
        {
            return result;
        }

        ScanResult page = QueryBatch.DecodeScan(result);
        ulong[] revisions = [.. page.Records.Select(found => found.Record.Revision).Order()];
        HashSet<ulong> ends = [.. revisions.Take(RecordsAtEachEnd), .. revisions.TakeLast(RecordsAtEachEnd)];
        ScannedRecord[] kept = [.. page.Records.Where(found => ends.Contains(found.Record.Revision))];
        return QueryBatch.EncodeKeys(QueryBatch.AppliedIndexOf(result), kept, page.Next.Span);
    }

    public static byte[] AsSmall(ReadOnlySpan<byte> page)
    {
        byte[] small = page.ToArray();
        BinaryPrimitives.WriteUInt32LittleEndian(small.AsSpan(^BytesFromEnd..), SmallBytes);
        return small;
    }

    /// <summary>Whether the result of <see cref="AsSmall"/> is also that of the page itself.</summary>
    public static bool IsAnsweredBy(ReadOnlySpan<byte> page, ReadOnlyMemory<byte> smallResult)
    {
        if (QueryBatchParts.RefusalOf(smallResult) != RefusalReason.None)
        {
            return true;
        }

        ScanResult found = QueryBatch.DecodeScan(smallResult);
        uint limit = BinaryPrimitives.ReadUInt32LittleEndian(page[^RecordsFromEnd..]);
        bool isLast = found.Next.IsEmpty || found.Next.Span.SequenceEqual(SystemKeys.End);
        return isLast || (limit > 0 && found.Records.Count == limit);
    }
}
