using System.IO.Hashing;
using Lattice.Core.Replay;
using Lattice.Protocol;

namespace Lattice.Archive.Format;

/// <summary>Encodes the answer of a node to the archiver.</summary>
public static class LogSliceCodec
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
            EntryCodec.WriteAll(writer, slice.Entries);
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
            slices.Add(new LogSlice(reader.U32(), reader.U64(), (SliceEnd)reader.U8(), EntryCodec.ReadAll(ref reader, bytes)));
        }

        return XxHash3.HashToUInt64(bytes.Span[..reader.Position]) == reader.U64() && reader.AtEnd ? slices : [];
    }
}
