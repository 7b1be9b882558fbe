namespace Lattice.Cli.Import;

/// <summary>Passes a table's bytes on, and notes whether its last line is complete.</summary>
internal sealed class TableInput(Stream input) : Stream
{
    /// <summary>Whether the last byte that was read ends a line.</summary>
    public bool EndsWithLineBreak { get; private set; }

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override int Read(byte[] buffer, int offset, int count) => Note(buffer.AsSpan(offset, input.Read(buffer, offset, count)));

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        int count = await input.ReadAsync(buffer, cancellationToken);
        return Note(buffer.Span[..count]);
    }

    public override void Flush() { }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        input.Dispose();
        base.Dispose(disposing);
    }

    private int Note(ReadOnlySpan<byte> read)
    {
        EndsWithLineBreak = read.IsEmpty ? EndsWithLineBreak : read[^1] is (byte)'\n' or (byte)'\r';
        return read.Length;
    }
}
