using System.IO.Hashing;
using Lattice.Archive.Format;
using Lattice.Protocol;

namespace Lattice.Archive.Logs;

/// <summary>What follows the entries of a slice. The numbers are part of the format between nodes.</summary>
internal enum SliceEnd : byte
{
    /// <summary>Other entries may be committed, but the replica cannot give them yet.</summary>
    Unknown = 0,

    /// <summary>The replica leads, and has committed no other entry.</summary>
    Current = 1,

    /// <summary>The replica has further entries.</summary>
    More = 2,

    /// <summary>The replica leads, and its log does not continue from the cursor.</summary>
    Lacking = 3,
}

/// <summary>A replica's answer to a <see cref="LogCursor"/>.</summary>
/// <param name="Term">The replica's term, which exposes a former leader.</param>
internal sealed record LogSlice(uint Group, ulong Term, SliceEnd End, IReadOnlyList<ArchivedEntry> Entries)
{
    public static ReadOnlyMemory<byte> Encode(IReadOnlyList<LogSlice> slices)
    {
        var writer = new WireWriter(slices.Sum(slice => 32 + slice.Entries.Sum(entry => ArchivedEntry.Overhead + entry.Data.Length)) + 16);
        writer.U32((uint)slices.Count);
        foreach (LogSlice slice in slices)
        {
            writer.U32(slice.Group);
            writer.U64(slice.Term);
            writer.U8((byte)slice.End);
            ArchivedEntry.WriteAll(writer, slice.Entries);
        }

        // An entry that the network has changed would end the restorable range.
        writer.U64(XxHash3.HashToUInt64(writer.Written));
        return writer.ToArray();
    }

    /// <summary>Returns no slices if the bytes are empty or damaged.</summary>
    public static List<LogSlice> Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new WireReader(bytes.Span);
        var slices = new List<LogSlice>();
        for (uint left = reader.U32(); left > 0 && !reader.Failed; left--)
        {
            slices.Add(new LogSlice(reader.U32(), reader.U64(), (SliceEnd)reader.U8(), ArchivedEntry.ReadAll(ref reader, bytes)));
        }

        return XxHash3.HashToUInt64(bytes.Span[..reader.Position]) == reader.U64() && reader.AtEnd ? slices : [];
    }
}
