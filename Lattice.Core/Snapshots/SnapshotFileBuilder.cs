using Lattice.Core.State;

namespace Lattice.Core.Snapshots;

/// <summary>Writes a snapshot file with groups of other snapshot files. Memory use does not depend on their size.</summary>
public sealed class SnapshotFileBuilder
{
    private readonly Action<ReadOnlySpan<byte>> _write;
    private readonly List<SnapshotSection> _sections = [];
    private long _length;

    /// <summary>Writes the header.</summary>
    /// <param name="info">Header of the file.</param>
    /// <param name="write">Appends bytes to the file.</param>
    public SnapshotFileBuilder(SnapshotFileInfo info, Action<ReadOnlySpan<byte>> write)
    {
        _write = write;
        Write(SnapshotFileFormat.EncodeHeader(info));
    }

    /// <summary>Adds all groups of a file that arrives as a stream.</summary>
    /// <param name="pieces">The bytes of the file. The first piece has the whole header.</param>
    /// <param name="groups">Number of groups in the file.</param>
    /// <exception cref="SnapshotCorruptException">The header or the directory of the file is damaged.</exception>
    public async Task AddFileAsync(IAsyncEnumerable<byte[]> pieces, int groups)
    {
        int directoryLength = SnapshotFileFormat.DirectoryLength(groups);
        int headerLength = 0;
        long start = _length;

        // The latest bytes are held back, because they may be the directory.
        var held = new Queue<ReadOnlyMemory<byte>>();
        int heldBytes = 0;
        await foreach (byte[] piece in pieces.ConfigureAwait(false))
        {
            int skipped = headerLength == 0 ? Math.Min(SnapshotFileFormat.HeaderLength(piece), piece.Length) : 0;
            headerLength += skipped;
            held.Enqueue(piece.AsMemory(skipped));
            heldBytes += piece.Length - skipped;
            while (heldBytes - held.Peek().Length >= directoryLength)
            {
                heldBytes -= held.Peek().Length;
                Write(held.Dequeue().Span);
            }
        }

        byte[] end = [.. held.SelectMany(piece => piece.ToArray())];
        if (end.Length < directoryLength)
        {
            throw new SnapshotCorruptException("It is truncated.");
        }

        Write(end.AsSpan(..^directoryLength));
        long shift = start - headerLength;
        SnapshotSection[] sections = SnapshotFileFormat.DecodeDirectory(end.AsSpan(^directoryLength), headerLength, _length - shift);
        _sections.AddRange(sections.Select(section => section with { Offset = section.Offset + shift }));
    }

    /// <summary>Writes the directory, which completes the file.</summary>
    public void Finish() => Write(SnapshotFileFormat.EncodeDirectory(_sections));

    /// <summary>Adds one group.</summary>
    internal void Add(SnapshotSection section, IEnumerable<ReadOnlyMemory<byte>> blocks)
    {
        long start = _length;
        foreach (ReadOnlyMemory<byte> block in blocks)
        {
            Write(block.Span);
        }

        _sections.Add(section with { Offset = start, Length = _length - start });
    }

    private void Write(ReadOnlySpan<byte> bytes)
    {
        _write(bytes);
        _length += bytes.Length;
    }
}
