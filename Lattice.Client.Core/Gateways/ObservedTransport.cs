using System.IO.Pipelines;
using System.Runtime.CompilerServices;

namespace Lattice.Client.Core.Gateways;

/// <summary>
/// Records when bytes move on a connection: each read, and each piece of a large write. A small write does not count, because the
/// operating system accepts it even if the node hangs.
/// </summary>
internal sealed class ObservedTransport(IDuplexPipe inner, ConnectionActivity activity) : IDuplexPipe
{
    private const int PieceBytes = 64 << 10;

    /// <inheritdoc/>
    public PipeReader Input { get; } = new Reader(inner.Input, activity);

    /// <inheritdoc/>
    public PipeWriter Output { get; } = new Writer(inner.Output, activity);

    private sealed class Reader(PipeReader inner, ConnectionActivity activity) : PipeReader
    {
        [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
        public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
        {
            ReadResult read = await inner.ReadAsync(cancellationToken).ConfigureAwait(false);
            activity.Note();
            return read;
        }

        public override bool TryRead(out ReadResult result) => inner.TryRead(out result);

        public override void AdvanceTo(SequencePosition consumed) => inner.AdvanceTo(consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => inner.AdvanceTo(consumed, examined);

        public override void CancelPendingRead() => inner.CancelPendingRead();

        public override void Complete(Exception? exception = null) => inner.Complete(exception);
    }

    private sealed class Writer(PipeWriter inner, ConnectionActivity activity) : PipeWriter
    {
        public override bool CanGetUnflushedBytes => inner.CanGetUnflushedBytes;

        public override long UnflushedBytes => inner.UnflushedBytes;

        [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
        public override async ValueTask<FlushResult> WriteAsync(ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default)
        {
            while (source.Length > PieceBytes)
            {
                FlushResult piece = await inner.WriteAsync(source[..PieceBytes], cancellationToken).ConfigureAwait(false);
                if (piece.IsCompleted || piece.IsCanceled)
                {
                    return piece;
                }

                activity.Note();
                source = source[PieceBytes..];
            }

            return await inner.WriteAsync(source, cancellationToken).ConfigureAwait(false);
        }

        public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
            inner.FlushAsync(cancellationToken);

        public override Memory<byte> GetMemory(int sizeHint = 0) => inner.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => inner.GetSpan(sizeHint);

        public override void Advance(int bytes) => inner.Advance(bytes);

        public override void CancelPendingFlush() => inner.CancelPendingFlush();

        public override void Complete(Exception? exception = null) => inner.Complete(exception);
    }
}
