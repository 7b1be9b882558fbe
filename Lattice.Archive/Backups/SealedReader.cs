using Lattice.Archive.Format;
using Lattice.Protocol;

namespace Lattice.Archive.Backups;

/// <summary>
/// Reads the plain file of a <see cref="SealedBackup"/>. Throws an <see cref="ArchiveException"/> at a bad or missing part.
/// </summary>
internal sealed class SealedReader(SealedBackup backup, IEnumerable<byte[]> parts, ArchiveKeys keys) : SequentialStream(FileAccess.Read)
{
    private readonly IEnumerator<byte[]> _parts = parts.GetEnumerator();
    private ReadOnlyMemory<byte> _rest;
    private long _next;
    private bool _hasEnded;

    public override int Read(Span<byte> buffer)
    {
        if (_rest.IsEmpty && !_hasEnded)
        {
            _rest = backup.Open(_next++, _parts.MoveNext() ? _parts.Current : null, keys);
            _hasEnded = _rest.IsEmpty;
        }

        int count = Math.Min(buffer.Length, _rest.Length);
        _rest.Span[..count].CopyTo(buffer);
        _rest = _rest[count..];
        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    protected override void Dispose(bool disposing)
    {
        _parts.Dispose();
        base.Dispose(disposing);
    }
}
