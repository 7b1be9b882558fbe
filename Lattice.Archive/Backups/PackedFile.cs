using Lattice.Core.Disk;

namespace Lattice.Archive.Backups;

/// <summary>
/// Random access to a file in a <c>.tar.gz</c>. The whole can only be read forwards, so a step back reopens it. The latest
/// bytes are cached for small steps back. The end of the file is also cached, because the reader begins there.
/// </summary>
/// <param name="open">Opens the file at its first byte, and returns it with what has to be disposed afterwards.</param>
/// <param name="length">Length of the file.</param>
/// <param name="end">Last bytes of the file.</param>
internal sealed class PackedFile(Func<(Stream Content, IDisposable? Tar)> open, long length, ReadOnlyMemory<byte> end) : ReadOnlyFile
{
    private const int Kept = 1 << 20;

    private readonly byte[] _window = new byte[2 * Kept];
    private IDisposable? _tar;
    private Stream? _stream;
    private long _windowStart;
    private int _windowLength;

    /// <inheritdoc/>
    public override long Length => length;

    /// <inheritdoc/>
    public override int Read(long offset, Span<byte> buffer)
    {
        int wanted = (int)Math.Min(buffer.Length, length - offset);
        long endStart = length - end.Length;
        if (offset >= endStart && wanted > 0)
        {
            end.Span.Slice((int)(offset - endStart), wanted).CopyTo(buffer);
            return wanted;
        }

        if (_stream is null || offset < _windowStart)
        {
            Open();
        }

        int done = 0;
        while (done < wanted)
        {
            long position = offset + done;
            if (position < _windowStart + _windowLength)
            {
                ReadOnlySpan<byte> there = _window.AsSpan((int)(position - _windowStart), _windowLength - (int)(position - _windowStart));
                int count = Math.Min(there.Length, wanted - done);
                there[..count].CopyTo(buffer[done..]);
                done += count;
            }
            else if (!Advance())
            {
                break;
            }
        }

        return done;
    }

    /// <inheritdoc/>
    public override void Dispose() => _tar?.Dispose();

    private void Open()
    {
        _tar?.Dispose();
        (_stream, _tar) = open();
        (_windowStart, _windowLength) = (0, 0);
    }

    private bool Advance()
    {
        if (_windowLength == _window.Length)
        {
            _window.AsSpan(Kept).CopyTo(_window);
            _windowStart += Kept;
            _windowLength = Kept;
        }

        int read = _stream!.Read(_window.AsSpan(_windowLength));
        _windowLength += read;
        return read > 0;
    }
}
