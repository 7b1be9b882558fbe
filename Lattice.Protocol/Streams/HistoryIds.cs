namespace Lattice.Protocol.Streams;

/// <summary>A node's history, as its greeting names it.</summary>
/// <param name="Id">0: it has none.</param>
/// <param name="Ended">The histories that the cluster has left for it.</param>
/// <param name="Kept">Those of them whose acknowledged writes it all has. Null: the node has version 0.6.0, which does not say.</param>
internal sealed record HistoryIds(ulong Id, IReadOnlyList<ulong> Ended, IReadOnlyList<ulong>? Kept)
{
    public static HistoryIds None { get; } = new(0, [], Kept: null);

    public int EncodedLength => 8 + LengthOf(Ended) + (Kept is null ? 0 : LengthOf(Kept));

    public static HistoryIds Read(ref FieldReader reader)
    {
        ulong id = reader.U64();
        List<ulong> ended = ReadIds(ref reader);
        return new HistoryIds(id, ended, reader.Rest.IsEmpty ? null : ReadIds(ref reader));
    }

    public void Write(ref FieldWriter writer)
    {
        writer.U64(Id);
        WriteIds(ref writer, Ended);
        if (Kept is not null)
        {
            WriteIds(ref writer, Kept);
        }
    }

    /// <summary>Whether writes that another history has acknowledged may be missing in this one. False if that is not known.</summary>
    public bool MayLackWritesOf(ulong other) => other != 0 && other != Id && Kept?.Contains(other) == false;

    private static int LengthOf(IReadOnlyList<ulong> ids) => 4 + (8 * ids.Count);

    private static List<ulong> ReadIds(ref FieldReader reader)
    {
        var ids = new List<ulong>();
        for (uint left = reader.U32(); left > 0; left--)
        {
            ids.Add(reader.U64());
        }

        return ids;
    }

    private static void WriteIds(ref FieldWriter writer, IReadOnlyList<ulong> ids)
    {
        writer.U32((uint)ids.Count);
        foreach (ulong id in ids)
        {
            writer.U64(id);
        }
    }
}
