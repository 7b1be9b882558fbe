namespace Lattice.Protocol.Streams;

/// <summary>A node's history, as its greeting names it.</summary>
/// <param name="Id">0: it has none.</param>
/// <param name="Ended">The histories that the cluster has left for it.</param>
internal sealed record HistoryIds(ulong Id, IReadOnlyList<ulong> Ended)
{
    public static HistoryIds None { get; } = new(0, []);

    public int EncodedLength => 8 + 4 + (8 * Ended.Count);

    public static HistoryIds Read(ref FieldReader reader)
    {
        ulong id = reader.U64();
        var ended = new List<ulong>();
        for (uint left = reader.U32(); left > 0; left--)
        {
            ended.Add(reader.U64());
        }

        return new HistoryIds(id, ended);
    }

    public void Write(ref FieldWriter writer)
    {
        writer.U64(Id);
        writer.U32((uint)Ended.Count);
        foreach (ulong ended in Ended)
        {
            writer.U64(ended);
        }
    }
}
