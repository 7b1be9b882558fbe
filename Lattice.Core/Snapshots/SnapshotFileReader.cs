using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.State;
using Lattice.Core.Storage;

namespace Lattice.Core.Snapshots;

/// <summary>Reads a snapshot file block by block.</summary>
public sealed class SnapshotFileReader : IDisposable
{
    private readonly IDiskFile _file;
    private readonly string _path;

    private SnapshotFileReader(IDiskFile file, string path, SnapshotFileInfo info, IReadOnlyList<SnapshotSection> sections)
    {
        _file = file;
        _path = path;
        Info = info;
        Sections = sections;
    }

    /// <summary>Header of the file.</summary>
    public SnapshotFileInfo Info { get; }

    /// <summary>The groups in the file, in order.</summary>
    public IReadOnlyList<SnapshotSection> Sections { get; }

    /// <summary>Reads position and members of a group's snapshot from its first block.</summary>
    /// <exception cref="SnapshotCorruptException">The block is damaged.</exception>
    public SnapshotMetadata ReadMetadata(SnapshotSection section) => new(section.Position, ReadHeader(section).Configuration);

    internal SnapshotHeader ReadHeader(SnapshotSection section)
    {
        using var parser = new SnapshotParser(section.Group, section.Position, NoRows.Instance);
        foreach (ReadOnlyMemory<byte> block in Blocks(section))
        {
            AddTo(parser, block, section.Offset);
            break;
        }

        return parser.Header ?? throw new SnapshotCorruptException(_path, section.Offset, "It has no blocks for a group in its directory.");
    }

    /// <summary>
    /// Reads the blocks of a group, for <see cref="SnapshotInstaller.Add"/>. Length, checksum and number of each are verified.
    /// </summary>
    /// <exception cref="SnapshotCorruptException">A block is damaged.</exception>
    internal IEnumerable<ReadOnlyMemory<byte>> Blocks(SnapshotSection section)
    {
        long offset = section.Offset;
        long end = section.Offset + section.Length;
        for (uint number = 0; offset < end; number++)
        {
            byte[] block = ReadBlock(offset, end, number);
            offset += block.Length;
            yield return block;
        }
    }

    /// <summary>
    /// Reads the records of a group with a key prefix, in key order. Memory use is that of a block, or of the longest record.
    /// </summary>
    /// <param name="section">The group.</param>
    /// <param name="prefix">The prefix; empty for all records.</param>
    /// <exception cref="SnapshotCorruptException">A block is damaged.</exception>
    public IEnumerable<SnapshotRecord> ReadRecords(SnapshotSection section, ReadOnlyMemory<byte> prefix)
    {
        var filter = new SnapshotRecordFilter(prefix);
        using var parser = new SnapshotParser(section.Group, section.Position, filter);
        long offset = section.Offset;
        foreach (ReadOnlyMemory<byte> block in Blocks(section))
        {
            AddTo(parser, block, offset);
            offset += block.Length;
            foreach (SnapshotRecord record in filter.Found)
            {
                yield return record;
            }

            filter.Found.Clear();
            if (filter.IsPast)
            {
                yield break;
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();

    internal static SnapshotFileReader Open(IDiskFile opened, string path)
    {
        long offset = 0;
        try
        {
            int headerLength = SnapshotFileFormat.HeaderLength(Read(opened, 0, SnapshotFileFormat.HeaderStart));
            SnapshotFileInfo info = SnapshotFileFormat.DecodeHeader(Read(opened, 0, headerLength));
            offset = Math.Max(0, opened.Length - SnapshotFileFormat.TrailerSize);
            int directoryLength = SnapshotFileFormat.DirectoryLength(Read(opened, offset, SnapshotFileFormat.TrailerSize));
            if (opened.Length - directoryLength < headerLength)
            {
                throw new SnapshotCorruptException("Its directory is longer than the file.");
            }

            offset = opened.Length - directoryLength;
            SnapshotSection[] sections = SnapshotFileFormat.DecodeDirectory(Read(opened, offset, directoryLength), headerLength, offset);
            return new SnapshotFileReader(opened, path, info, sections);
        }
        catch (SnapshotCorruptException e)
        {
            opened.Dispose();
            throw new SnapshotCorruptException(path, offset, e.Message, e);
        }
        catch
        {
            opened.Dispose();
            throw;
        }
    }

    /// <summary>Reads a group to the end and verifies all of it.</summary>
    /// <returns>The value of the record with the key <paramref name="wanted"/>; null if there is none.</returns>
    internal byte[]? Verify(SnapshotSection section, byte[]? wanted = null)
    {
        var rows = new DigestedRows(section.Group, wanted);
        using var parser = new SnapshotParser(section.Group, section.Position, rows);
        long offset = section.Offset;
        foreach (ReadOnlyMemory<byte> block in Blocks(section))
        {
            if (parser.IsComplete)
            {
                throw new SnapshotCorruptException(_path, offset, $"Blocks follow the last one of group {section.Group}.");
            }

            AddTo(parser, block, offset);
            offset += block.Length;
        }

        if (!parser.IsComplete)
        {
            throw new SnapshotCorruptException(_path, offset, $"The last block of group {section.Group} is missing.");
        }

        try
        {
            rows.Digests.CheckAgainst(parser.Header!);
            return rows.Found;
        }
        catch (SnapshotCorruptException e)
        {
            throw new SnapshotCorruptException(_path, section.Offset, e.Message, e);
        }
    }

    private static byte[] Read(IDiskFile from, long offset, int length)
    {
        byte[] bytes = new byte[length];
        return from.Read(offset, bytes) == length ? bytes : throw new SnapshotCorruptException("It is truncated.");
    }

    private void AddTo(SnapshotParser parser, ReadOnlyMemory<byte> block, long offset)
    {
        try
        {
            parser.Add(block.Span);
        }
        catch (SnapshotCorruptException e)
        {
            throw new SnapshotCorruptException(_path, offset, e.Message, e);
        }
    }

    private byte[] ReadBlock(long offset, long end, uint number)
    {
        try
        {
            int size = SnapshotBlock.SizeOf(Read(_file, offset, SnapshotBlock.HeaderSize));
            if (size > end - offset)
            {
                throw new SnapshotCorruptException($"Block {number} exceeds the end of its group.");
            }

            byte[] block = Read(_file, offset, size);
            SnapshotBlock.Check(block, number);
            return block;
        }
        catch (SnapshotCorruptException e)
        {
            throw new SnapshotCorruptException(_path, offset, e.Message, e);
        }
    }

    private sealed class DigestedRows(uint group, byte[]? wanted) : ISnapshotRows
    {
        public DigestTable Digests { get; } = new(group);

        public byte[]? Found { get; private set; }

        public void Row(RowKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
        {
            Digests.AddOfSnapshot(kind, key, value);
            if (wanted is not null && kind == RowKind.Record && key.SequenceEqual(wanted))
            {
                Found = value[StateRecord.HeaderSize..].ToArray();
            }
        }
    }

    private sealed class NoRows : ISnapshotRows
    {
        public static NoRows Instance { get; } = new();

        public void Row(RowKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
        {
            // Only the checks of the parser are needed.
        }
    }
}
