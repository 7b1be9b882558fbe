using System.IO.Pipelines;

namespace Lattice.Protocol.Tls;

/// <summary>Adapts the pipes of a connection to a stream and records the first byte received.</summary>
internal sealed class TransportStream(IDuplexPipe transport) : SequentialStream(FileAccess.ReadWrite)
{
    private readonly Stream _input = transport.Input.AsStream(leaveOpen: true);
    private readonly Stream _output = transport.Output.AsStream(leaveOpen: true);

    /// <summary>The first byte received; null if none was.</summary>
    public byte? FirstByte { get; private set; }

    public override int Read(byte[] buffer, int offset, int count) =>
        Note(buffer.AsSpan(offset, count), _input.Read(buffer, offset, count));

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        int read = await _input.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        return Note(buffer.Span, read);
    }

    public override void Write(byte[] buffer, int offset, int count) => _output.Write(buffer, offset, count);

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        _output.WriteAsync(buffer, offset, count, cancellationToken);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        _output.WriteAsync(buffer, cancellationToken);

    public override void Flush() => _output.Flush();

    public override Task FlushAsync(CancellationToken cancellationToken) => _output.FlushAsync(cancellationToken);

    private int Note(ReadOnlySpan<byte> buffer, int read)
    {
        if (read > 0)
        {
            FirstByte ??= buffer[0];
        }

        return read;
    }
}
