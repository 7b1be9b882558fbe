using Lattice.Grains.Requests;

namespace Lattice.Protocol.Changes;

/// <summary>Place in the history of a group: the revision of a change record, and the number of a change in it.</summary>
internal readonly record struct ChangePosition(ulong Revision, uint Ordinal = 0)
{
    public ChangePosition Next => new(Revision, Ordinal + 1);

    public bool IsBefore(ChangePosition other) => Revision != other.Revision ? Revision < other.Revision : Ordinal < other.Ordinal;
}

/// <summary>The answer to a <see cref="ChangeQuery"/>.</summary>
/// <param name="Topic">The topic that the group records. For a new watch, it may be shorter than the requested one.</param>
/// <param name="Oldest">The history of the topic is complete from this revision on.</param>
/// <param name="Next">The page has all requested changes below this revision.</param>
/// <param name="IsLast">Whether the replica has no later changes.</param>
/// <param name="Changes">The changes, in order.</param>
internal sealed record ChangePage(
    ReadOnlyMemory<byte> Topic,
    ulong Oldest,
    ulong Next,
    bool IsLast,
    IReadOnlyList<(ChangePosition Position, StoredChange Change)> Changes
)
{
    /// <summary>The answer for positions in a history that does not exist: that of another cluster, or of a removed group.</summary>
    public static ChangePage Expired { get; } = new(default, Oldest: ulong.MaxValue, Next: 0, IsLast: false, []);

    /// <exception cref="QueryRefusedException">The query was rejected.</exception>
    /// <exception cref="WireFormatException">The bytes are not a valid result.</exception>
    public static ChangePage Decode(ReadOnlyMemory<byte> bytes)
    {
        FieldReader reader = QueryBatch.Begin(bytes, out _);
        var changes = new List<(ChangePosition, StoredChange)>();
        var page = new ChangePage(reader.Bytes16(), reader.U64(), reader.U64(), reader.U8() != 0, changes);
        while (reader.Remaining > 0)
        {
            changes.Add((new ChangePosition(reader.U64(), reader.U32()), StoredChange.Read(ref reader)));
        }

        return page;
    }

    public byte[] Encode(ulong applied)
    {
        var writer = new WireWriter();
        writer.U8(QueryBatch.Version);
        writer.U64(applied);
        writer.U32(1);
        writer.Bytes16(Topic.Span);
        writer.U64(Oldest);
        writer.U64(Next);
        writer.U8(IsLast ? (byte)1 : (byte)0);
        foreach ((ChangePosition position, StoredChange change) in Changes)
        {
            writer.U64(position.Revision);
            writer.U32(position.Ordinal);
            change.WriteTo(writer);
        }

        return writer.ToArray();
    }
}
