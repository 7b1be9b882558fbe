using System.IO.Pipelines;

namespace Lattice.Protocol.Streams;

/// <summary>
/// A pipe writer over a stream that sends only flushed data and discards the rest on completion. On completion, the writer of
/// .NET resends what a cancelled flush left, from the start of a piece that may have been sent in part. It also blocks the thread
/// until the peer reads, possibly forever.
/// </summary>
internal sealed class FlushedWriter(PipeWriter inner) : PipeWriter
{
    private static readonly Exception Ended = new OperationCanceledException("The connection is closed for writing.");

    /// <inheritdoc/>
    public override bool CanGetUnflushedBytes => inner.CanGetUnflushedBytes;

    /// <inheritdoc/>
    public override long UnflushedBytes => inner.UnflushedBytes;

    /// <summary>Creates a writer over a stream, which stays open.</summary>
    public static FlushedWriter To(Stream stream, int bufferSize) =>
        new(Create(stream, new StreamPipeWriterOptions(minimumBufferSize: bufferSize, leaveOpen: true)));

    /// <inheritdoc/>
    public override void Advance(int bytes) => inner.Advance(bytes);

    /// <inheritdoc/>
    public override Memory<byte> GetMemory(int sizeHint = 0) => inner.GetMemory(sizeHint);

    /// <inheritdoc/>
    public override Span<byte> GetSpan(int sizeHint = 0) => inner.GetSpan(sizeHint);

    /// <inheritdoc/>
    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) => inner.FlushAsync(cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<FlushResult> WriteAsync(ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default) =>
        inner.WriteAsync(source, cancellationToken);

    /// <inheritdoc/>
    public override void CancelPendingFlush()
    {
        try
        {
            inner.CancelPendingFlush();
        }
        catch (ObjectDisposedException)
        {
            // The writer is completed, so no flush is pending. Orleans calls this first when it closes a connection. After an
            // exception, it would never close the socket.
        }
    }

    /// <inheritdoc/>
    public override void Complete(Exception? exception = null) => inner.Complete(exception ?? Ended);
}
