using Lattice.Protocol;

namespace Lattice.Archive.Backups;

/// <summary>A write-only stream that keeps only the last bytes.</summary>
internal sealed class EndOfStream() : SequentialStream(FileAccess.Write)
{
    private const int Kept = 1 << 20;

    private readonly byte[] _bytes = new byte[2 * Kept];
    private int _filled;

    /// <summary>The last bytes: all, or at least 1 MiB.</summary>
    public ReadOnlyMemory<byte> Bytes => _bytes.AsMemory(0, _filled);

    /// <inheritdoc/>
    public override void Write(ReadOnlySpan<byte> buffer)
    {
        ReadOnlySpan<byte> latest = buffer[^Math.Min(buffer.Length, Kept)..];
        if (_filled + latest.Length > _bytes.Length)
        {
            _bytes.AsSpan(_filled - Kept, Kept).CopyTo(_bytes);
            _filled = Kept;
        }

        latest.CopyTo(_bytes.AsSpan(_filled));
        _filled += latest.Length;
    }

    /// <inheritdoc/>
    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));
}
