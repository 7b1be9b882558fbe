using Lattice.Core.Consensus;
using Lattice.Core.Replay;
using Lattice.Protocol;

namespace Lattice.Archive.Format;

/// <summary>Encodes archived entries, for segments and between nodes.</summary>
internal static class EntryCodec
{
    public static void WriteAll(WireWriter writer, IReadOnlyList<ArchivedEntry> entries)
    {
        writer.U32((uint)entries.Count);
        foreach (ArchivedEntry entry in entries)
        {
            writer.U32(entry.Group);
            writer.U64(entry.Position.Index);
            writer.U64(entry.Position.Term);
            writer.U8((byte)entry.Kind);
            writer.Bytes32(entry.Data.Span);
            writer.U64(entry.TimeMs);
            writer.U8(entry.Digest is null ? (byte)0 : (byte)1);
            writer.Id(entry.Digest ?? 0);
        }
    }

    /// <summary>The entries' data are slices of <paramref name="bytes"/>, which the reader reads.</summary>
    public static List<ArchivedEntry> ReadAll(ref WireReader reader, ReadOnlyMemory<byte> bytes)
    {
        var entries = new List<ArchivedEntry>();
        for (uint left = reader.U32(); left > 0 && !reader.Failed; left--)
        {
            (uint group, var position, var kind) = (reader.U32(), new LogPosition(reader.U64(), reader.U64()), (EntryKind)reader.U8());
            (Range data, ulong timeMs, byte hasDigest, UInt128 digest) = (reader.Bytes32(), reader.U64(), reader.U8(), reader.Id());
            entries.Add(new ArchivedEntry(group, position, kind, bytes[data], timeMs, hasDigest == 0 ? null : digest));
        }

        return entries;
    }
}
