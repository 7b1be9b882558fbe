using Lattice.Grains.Requests;

namespace Lattice.Protocol.Requests;

/// <summary>
/// The result of gets of which some keys are locked. It begins as a rejection of the batch.
/// The numbers of the locked gets follow, and then a result in which their records are absent.
/// </summary>
internal static class PartlyLockedGets
{
    public static byte[] Encode(ulong applied, string message, List<uint> locked, ReadOnlySpan<byte> result)
    {
        var writer = new WireWriter();
        writer.Raw(QueryBatch.EncodeRefusal(applied, RefusalReason.Busy, message));
        writer.U32((uint)locked.Count);
        locked.ForEach(writer.U32);
        writer.Raw(result);
        return writer.ToArray();
    }

    /// <summary>Like <see cref="QueryBatch.DecodeGets"/>, but also takes such a result.</summary>
    /// <param name="result">The result.</param>
    /// <param name="locked">The numbers of the gets without an answer; null: none.</param>
    public static LatticeRecord?[] Decode(ReadOnlyMemory<byte> result, out HashSet<uint>? locked)
    {
        locked = null;
        var reader = new FieldReader(result);
        reader.Version(QueryBatch.Version);
        _ = reader.U64();
        if (reader.U32() != QueryBatch.Refused || (RefusalReason)reader.U16() != RefusalReason.Busy)
        {
            return QueryBatch.DecodeGets(result);
        }

        string message = reader.Text16();
        if (reader.Remaining == 0)
        {
            throw new QueryRefusedException(RefusalReason.Busy, message);
        }

        locked = [];
        for (uint left = reader.U32(); left > 0; left--)
        {
            locked.Add(reader.U32());
        }

        return QueryBatch.DecodeGets(reader.Rest);
    }
}
