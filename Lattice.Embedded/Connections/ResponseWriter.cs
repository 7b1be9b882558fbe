using System.Buffers;
using System.IO.Pipelines;
using Lattice.Protocol.Streams;

namespace Lattice.Embedded.Connections;

/// <summary>
/// Sends Orleans' responses to a client. Orleans keeps all unread responses in memory. Therefore, no further requests are read
/// until the client has read its responses (<see cref="Taken"/>), and a client that reads nothing is disconnected.
/// </summary>
internal sealed class ResponseWriter(PipeWriter inner, UnreadLimit limit) : PipeWriter
{
    private const int LargestKept = 1 << 20;

    private ArrayBufferWriter<byte> _unsent = new();
    private volatile TaskCompletionSource? _sending;

    /// <summary>Completes when the client has read everything that was sent.</summary>
    public Task Taken => _sending?.Task ?? Task.CompletedTask;

    /// <inheritdoc/>
    public override bool CanGetUnflushedBytes => true;

    /// <inheritdoc/>
    public override long UnflushedBytes => _unsent.WrittenCount;

    /// <inheritdoc/>
    public override void Advance(int bytes) => _unsent.Advance(bytes);

    /// <inheritdoc/>
    public override Memory<byte> GetMemory(int sizeHint = 0) => _unsent.GetMemory(sizeHint);

    /// <inheritdoc/>
    public override Span<byte> GetSpan(int sizeHint = 0) => _unsent.GetSpan(sizeHint);

    /// <inheritdoc/>
    /// <exception cref="TimeoutException">The client does not read, so its connection was closed.</exception>
    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        var taken = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _sending = taken;
        try
        {
            return await limit.SendAsync(inner, _unsent.WrittenMemory).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            limit.Exceeded();
            throw;
        }
        finally
        {
            _unsent.ResetWrittenCount();
            _unsent = _unsent.Capacity > LargestKept ? new ArrayBufferWriter<byte>() : _unsent;
            _sending = null;
            taken.SetResult();
        }
    }

    /// <inheritdoc/>
    public override void CancelPendingFlush() => inner.CancelPendingFlush();

    /// <inheritdoc/>
    public override void Complete(Exception? exception = null) => inner.Complete(exception);

    /// <inheritdoc/>
    public override ValueTask CompleteAsync(Exception? exception = null) => inner.CompleteAsync(exception);
}
