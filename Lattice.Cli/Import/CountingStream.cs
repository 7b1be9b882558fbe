using Lattice.Protocol;

namespace Lattice.Cli.Import;

/// <summary>Passes the bytes of a stream on, and notes how it has ended so far.</summary>
internal sealed class CountingStream(Stream input) : SequentialStream(FileAccess.Read)
{
    public long Count { get; private set; }

    /// <summary>The last byte that was read; 0 before the first.</summary>
    public byte Last { get; private set; }

    public override int Read(Span<byte> buffer) => Note(buffer[..input.Read(buffer)]);

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        int count = await input.ReadAsync(buffer, cancellationToken);
        return Note(buffer.Span[..count]);
    }

    protected override void Dispose(bool disposing)
    {
        input.Dispose();
        base.Dispose(disposing);
    }

    private int Note(ReadOnlySpan<byte> read)
    {
        Count += read.Length;
        Last = read.IsEmpty ? Last : read[^1];
        return read.Length;
    }
}
