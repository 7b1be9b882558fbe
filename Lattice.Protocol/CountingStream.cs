namespace Lattice.Protocol;

/// <summary>Passes the bytes of a stream on, and notes how it has ended so far.</summary>
internal sealed class CountingStream(Stream input) : SequentialStream(FileAccess.Read)
{
    public long Count { get; private set; }

    /// <summary>The last byte that was read; 0 before the first.</summary>
    public byte Last => (byte)(LastFour >> 24);

    /// <summary>The last four bytes, as a little-endian number.</summary>
    public uint LastFour { get; private set; }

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
        foreach (byte next in read[Math.Max(0, read.Length - sizeof(uint))..])
        {
            LastFour = (LastFour >> 8) | ((uint)next << 24);
        }

        return read.Length;
    }
}
