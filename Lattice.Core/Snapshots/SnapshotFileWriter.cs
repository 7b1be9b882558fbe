using Lattice.Core.Disk;
using Lattice.Core.State;

namespace Lattice.Core.Snapshots;

/// <summary>Writes a snapshot file block by block.</summary>
internal static class SnapshotFileWriter
{
    // A single sync at the end of a large file would delay the log, which is on the same disk.
    private const long SyncedTogether = 16 << 20;

    /// <summary>
    /// The bytes of a snapshot file, in order and in parts of bounded size, for callers that do not write to a disk. A part is
    /// valid only until the next one.
    /// </summary>
    public static IEnumerable<ReadOnlyMemory<byte>> Parts(SnapshotFileInfo info, IReadOnlyList<GroupSnapshot> groups)
    {
        byte[] header = SnapshotFileFormat.EncodeHeader(info);
        yield return header;
        long offset = header.Length;
        var sections = new List<SnapshotSection>();
        foreach (GroupSnapshot group in groups)
        {
            long start = offset;
            foreach (ReadOnlyMemory<byte> block in group.Blocks(inOnePlace: true))
            {
                yield return block;
                offset += block.Length;
            }

            sections.Add(new SnapshotSection(group.Group, group.Metadata.Position, start, offset - start));
        }

        yield return SnapshotFileFormat.EncodeDirectory(sections);
    }

    /// <summary>Writes the content of an empty file.</summary>
    public static void Write(IDiskFile file, SnapshotFileInfo info, IReadOnlyList<GroupSnapshot> groups, Action<long>? written)
    {
        long offset = 0;
        foreach (ReadOnlyMemory<byte> part in Parts(info, groups))
        {
            file.Write(offset, part.Span);
            offset += part.Length;
            if (offset % SyncedTogether < part.Length && offset >= SyncedTogether)
            {
                file.Sync();
            }

            written?.Invoke(offset);
        }
    }
}
