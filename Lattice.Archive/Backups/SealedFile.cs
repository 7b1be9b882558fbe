using System.Buffers.Binary;
using Lattice.Archive.Format;

namespace Lattice.Archive.Backups;

/// <summary>An encrypted backup as one file: the head, then each part after its length.</summary>
public sealed class SealedFile(string path) : ISealedStore
{
    private const int EndOfWholeFirstPart = SealedBackup.HeadBytes + sizeof(int) + SealedBackup.PartBytes + Envelope.Overhead;

    private FileStream? _found;
    private PartialFile? _written;

    /// <summary>Reads the parts from a position on. Several readers may alternate.</summary>
    public static IEnumerable<byte[]> ReadParts(Stream file, long position)
    {
        // A damaged length must not allocate much. The part then does not open.
        while (
            Take(file, position, sizeof(int)) is { } length
            && Take(file, position + sizeof(int), Math.Clamp(BinaryPrimitives.ReadInt32LittleEndian(length), 0, 2 * SealedBackup.PartBytes))
                is { } part
        )
        {
            position += sizeof(int) + part.Length;
            yield return part;
        }
    }

    public static void WritePart(Stream file, ReadOnlySpan<byte> part)
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(length, part.Length);
        file.Write(length);
        file.Write(part);
    }

    /// <summary>Begins a new backup in this file: an encrypted one, or without keys a plain <c>.tar.gz</c>.</summary>
    public IBackupOutput CreateOutput(ArchiveKeys keys) =>
        keys.Current is null ? new PartialFile(path) : new SealedOutput(path, this, keys);

    public SealedBackup? Find()
    {
        if (!File.Exists(path))
        {
            return null;
        }

        _found = File.OpenRead(path);
        return Take(_found, 0, SealedBackup.HeadBytes) is { } head ? SealedBackup.Parse(head) : null;
    }

    public void Write(SealedBackup backup, long number, ArraySegment<byte> part)
    {
        if (_written is null)
        {
            _written = new PartialFile(path);
            _written.Content.Write(backup.Head);

            // The first part is a whole one if another comes before it.
            _written.Content.SetLength(number == 0 ? SealedBackup.HeadBytes : EndOfWholeFirstPart);
        }

        _written.Content.Position = number == 0 ? SealedBackup.HeadBytes : _written.Content.Length;
        WritePart(_written.Content, part);
        _written.Sync();
    }

    public IEnumerable<byte[]> Read(SealedBackup backup) => ReadParts(_written?.Content ?? _found!, SealedBackup.HeadBytes);

    public void Commit(SealedBackup backup) => _written!.Commit();

    public void Dispose()
    {
        _found?.Dispose();
        _written?.Dispose();
    }

    private static byte[]? Take(Stream file, long position, int count)
    {
        byte[] bytes = new byte[count];
        file.Position = position;
        return file.ReadAtLeast(bytes, count, throwOnEndOfStream: false) == count ? bytes : null;
    }
}
