using Lattice.Archive.Format;
using Lattice.Protocol;

namespace Lattice.Archive.Backups;

/// <summary>
/// Turns a plain file into the parts of a <see cref="SealedBackup"/> while it is written. The first part stays in memory until the end,
/// because a backup has the length of its snapshot there. Only within that part can the position be set.
/// </summary>
/// <param name="write">Stores a part. Part 0 comes just before the last one, and the others in order.</param>
internal sealed class SealedWriter(SealedBackup backup, ArchiveKeys keys, Action<long, ArraySegment<byte>> write)
    : SequentialStream(FileAccess.Write)
{
    private const int PartBytes = SealedBackup.PartBytes;

    private readonly byte[] _first = new byte[PartBytes];
    private readonly byte[] _later = new byte[PartBytes];
    private long _length;
    private long _position;

    public override long Length => _length;

    public override long Position
    {
        get => _position;
        set
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(value, Math.Min(_length, PartBytes));
            _position = value;
        }
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            (long part, long offset) = Math.DivRem(_position, PartBytes);
            if (part > 0 && _position < _length)
            {
                throw new InvalidOperationException("Only the first part of a backup can be written again.");
            }

            int count = Math.Min(buffer.Length, PartBytes - (int)offset);
            buffer[..count].CopyTo((part == 0 ? _first : _later).AsSpan((int)offset));
            buffer = buffer[count..];
            _position += count;
            _length = Math.Max(_length, _position);
            if (part > 0 && offset + count == PartBytes)
            {
                Store(part, _later);
            }
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    /// <summary>Stores the remaining parts, after the last byte.</summary>
    public void Complete()
    {
        (long whole, long rest) = Math.DivRem(_length, PartBytes);
        if (whole > 0 && rest > 0)
        {
            Store(whole, _later.AsSpan(0, (int)rest));
        }

        if (_length > 0)
        {
            Store(0, _first.AsSpan(0, (int)Math.Min(_length, PartBytes)));
        }

        Store(rest > 0 ? whole + 1 : whole, []);
    }

    private void Store(long number, ReadOnlySpan<byte> content) => write(number, backup.Seal(number, content, keys));
}
