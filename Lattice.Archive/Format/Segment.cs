using System.Collections.Immutable;
using Lattice.Core.Consensus;
using Lattice.Core.Replay;
using Lattice.Protocol;

namespace Lattice.Archive.Format;

/// <summary>What a segment says about a promotion. The numbers are part of the format.</summary>
[Flags]
public enum SegmentMarks : byte
{
    None = 0,

    /// <summary>The timeline has all acknowledged writes, and the cluster acknowledges no other until a segment lacks this mark.</summary>
    Paused = 1,

    /// <summary>A standby has written it, and no segment follows. It has no entries.</summary>
    Closed = 2,
}

/// <summary>The next entries of all groups, and all that a writer needs to continue after them.</summary>
public sealed record Segment
{
    /// <summary>Position in its timeline, from 0.</summary>
    public long Number { get; init; }

    /// <summary>The timeline up to here has every write that was acknowledged before this time, and a digest after it.</summary>
    public required ulong CompleteMs { get; init; }

    /// <summary>Size of all entries of the timeline up to here.</summary>
    public long LoggedBytes { get; init; }

    /// <summary>Incarnations of the system group's voters. A restored cluster has none of them.</summary>
    public required ImmutableArray<ulong> Incarnations { get; init; }

    /// <summary>The last entry of each group in the timeline up to here.</summary>
    public required ImmutableSortedDictionary<uint, LogPosition> Ends { get; init; }

    public IReadOnlyList<ArchivedEntry> Entries { get; init; } = [];

    public SegmentMarks Marks { get; init; }

    internal static Segment Decode(long number, ReadOnlyMemory<byte> bytes)
    {
        var reader = new WireReader(bytes.Span);
        (ulong completeMs, long loggedBytes) = (reader.U64(), (long)reader.U64());
        var incarnations = ImmutableArray.CreateBuilder<ulong>();
        for (uint left = reader.U32(); left > 0 && !reader.Failed; left--)
        {
            incarnations.Add(reader.U64());
        }

        var ends = ImmutableSortedDictionary.CreateBuilder<uint, LogPosition>();
        for (uint left = reader.U32(); left > 0 && !reader.Failed; left--)
        {
            uint group = reader.U32();
            ends[group] = new LogPosition(reader.U64(), reader.U64());
        }

        var segment = new Segment
        {
            Number = number,
            CompleteMs = completeMs,
            LoggedBytes = loggedBytes,
            Incarnations = incarnations.ToImmutable(),
            Ends = ends.ToImmutable(),
            Entries = EntryCodec.ReadAll(ref reader, bytes),
            Marks = reader.AtEnd ? SegmentMarks.None : (SegmentMarks)reader.U8(),
        };
        return reader.AtEnd ? segment : throw new InvalidDataException("is no segment");
    }

    internal void WriteTo(WireWriter writer)
    {
        writer.U64(CompleteMs);
        writer.U64((ulong)LoggedBytes);
        writer.U32((uint)Incarnations.Length);
        foreach (ulong incarnation in Incarnations)
        {
            writer.U64(incarnation);
        }

        writer.U32((uint)Ends.Count);
        foreach ((uint group, LogPosition end) in Ends)
        {
            writer.U32(group);
            writer.U64(end.Index);
            writer.U64(end.Term);
        }

        EntryCodec.WriteAll(writer, Entries);
        if (Marks != SegmentMarks.None)
        {
            writer.U8((byte)Marks);
        }
    }
}
