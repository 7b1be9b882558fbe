using Lattice.Grains.Requests;
using Lattice.Protocol.Changes;
using Lattice.Protocol.Requests;

namespace Lattice.Client.Core.Watches;

/// <summary>
/// Version 2 of the cursors in a watch position. They are written in the order of their slots, each
/// as its difference from the one before. So a group takes 4 to 9 bytes instead of 30.
/// </summary>
internal static class CompactCursors
{
    private static readonly WatchCursor Origin = new(0, [], SlotSet.None, new ChangePosition(0));

    /// <summary>The fields that a cursor has beyond the usual ones. They are the lowest bits of its first number.</summary>
    [Flags]
    private enum Extras
    {
        None = 0,
        Topic = 1,
        Ordinal = 2,
        Ranges = 4,
    }

    private const int ExtraBits = 3;

    public static byte[] Encode(IEnumerable<WatchCursor> cursors)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        WatchCursor before = Origin;
        foreach (WatchCursor cursor in cursors.Where(cursor => !cursor.Slots.IsEmpty).OrderBy(cursor => cursor.Slots.Ranges()[0].First))
        {
            Write(writer, cursor, before);
            before = cursor;
        }

        return bytes.ToArray();
    }

    /// <summary>Returns null if the bytes are invalid.</summary>
    public static List<WatchCursor>? Decode(ReadOnlySpan<byte> bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes.ToArray()));
        var cursors = new List<WatchCursor>();
        try
        {
            while (reader.BaseStream.Position < bytes.Length)
            {
                cursors.Add(Read(reader, cursors.Count == 0 ? Origin : cursors[^1]));
            }
        }
        catch (Exception e) when (e is EndOfStreamException or FormatException)
        {
            return null;
        }

        return cursors;
    }

    private static void Write(BinaryWriter writer, WatchCursor cursor, WatchCursor before)
    {
        IReadOnlyList<(int First, int End)> ranges = cursor.Slots.Ranges();
        int slot = SlotAfter(before);
        Extras extras =
            (cursor.Topic.AsSpan().SequenceEqual(before.Topic) ? Extras.None : Extras.Topic)
            | (cursor.Position.Ordinal == 0 ? Extras.None : Extras.Ordinal)
            | (ranges.Count == 1 && ranges[0].First == slot ? Extras.None : Extras.Ranges);
        writer.Write7BitEncodedInt64((Fold(cursor.Group - (long)before.Group) << ExtraBits) | (long)extras);
        writer.Write7BitEncodedInt64(Fold((long)(cursor.Position.Revision - before.Position.Revision)));
        if (extras.HasFlag(Extras.Topic))
        {
            writer.Write((ushort)cursor.Topic.Length);
            writer.Write(cursor.Topic);
        }

        if (extras.HasFlag(Extras.Ordinal))
        {
            writer.Write7BitEncodedInt((int)cursor.Position.Ordinal);
        }

        if (!extras.HasFlag(Extras.Ranges))
        {
            writer.Write7BitEncodedInt(ranges[0].End - slot);
            return;
        }

        writer.Write7BitEncodedInt(ranges.Count);
        foreach ((int first, int end) in ranges)
        {
            writer.Write7BitEncodedInt(first);
            writer.Write7BitEncodedInt(end - first);
        }
    }

    private static WatchCursor Read(BinaryReader reader, WatchCursor before)
    {
        long head = reader.Read7BitEncodedInt64();
        var extras = (Extras)(head & ((1 << ExtraBits) - 1));
        uint group = (uint)(before.Group + Unfold(head >>> ExtraBits));
        ulong revision = before.Position.Revision + (ulong)Unfold(reader.Read7BitEncodedInt64());
        byte[] topic = extras.HasFlag(Extras.Topic) ? reader.ReadBytes(reader.ReadUInt16()) : before.Topic;
        uint ordinal = extras.HasFlag(Extras.Ordinal) ? (uint)reader.Read7BitEncodedInt() : 0;
        List<(int First, int End)> ranges = extras.HasFlag(Extras.Ranges) ? ReadRanges(reader) : [ReadRange(reader, SlotAfter(before))];
        return new WatchCursor(group, topic, SlotSet.Of(ranges), new ChangePosition(revision, ordinal));
    }

    private static List<(int First, int End)> ReadRanges(BinaryReader reader)
    {
        var ranges = new List<(int First, int End)>();
        for (int left = reader.Read7BitEncodedInt(); left > 0; left--)
        {
            ranges.Add(ReadRange(reader, reader.Read7BitEncodedInt()));
        }

        return ranges;
    }

    private static (int First, int End) ReadRange(BinaryReader reader, int first)
    {
        int length = reader.Read7BitEncodedInt();
        return first >= 0 && length > 0 && length <= SlotHash.Slots - first ? (first, first + length) : throw new FormatException();
    }

    private static int SlotAfter(WatchCursor cursor) => cursor.Slots.Ranges() is [var first, ..] ? first.End : 0;

    /// <summary>Maps small negative differences to small numbers too, as the zigzag encoding of Protocol Buffers does.</summary>
    private static long Fold(long difference) => (difference << 1) ^ (difference >> 63);

    private static long Unfold(long folded) => (folded >>> 1) ^ -(folded & 1);
}
