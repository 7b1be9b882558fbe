using System.IO.Pipelines;

namespace Lattice.Protocol.Streams;

/// <summary>Limits the time for which the peer may leave sent data unread.</summary>
/// <param name="PieceWithin">Maximum time to send one piece.</param>
/// <param name="Exceeded">Closes the connection when the limit is exceeded.</param>
internal sealed record UnreadLimit(TimeSpan PieceWithin, Action Exceeded)
{
    /// <summary>Size of a piece in bytes.</summary>
    public const int PieceBytes = 256 << 10;

    /// <summary>The limit for clients. Even on a slow connection, they read a piece in well under a second.</summary>
    public static readonly TimeSpan OfClients = TimeSpan.FromSeconds(30);

    /// <summary>Sends data in pieces to distinguish a slow reader from a stalled one.</summary>
    /// <exception cref="TimeoutException">The peer is stalled.</exception>
    public async ValueTask<FlushResult> SendAsync(PipeWriter output, ReadOnlyMemory<byte> rest)
    {
        FlushResult sent = default;
        while (!rest.IsEmpty && !sent.IsCompleted && !sent.IsCanceled)
        {
            int piece = Math.Min(rest.Length, PieceBytes);
            ValueTask<FlushResult> sending = output.WriteAsync(rest[..piece]);
            sent = sending.IsCompletedSuccessfully ? sending.Result : await WaitAsync(sending.AsTask()).ConfigureAwait(false);
            rest = rest[piece..];
        }

        return sent;
    }

    /// <summary>Waits until a piece is sent.</summary>
    /// <exception cref="TimeoutException">The piece was not sent in time.</exception>
    private async Task<FlushResult> WaitAsync(Task<FlushResult> sending)
    {
        try
        {
            return await sending.WaitAsync(PieceWithin).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // The abandoned write fails when the connection closes. Its exception is observed here.
            _ = sending.ContinueWith(
                static s => s.Exception,
                CancellationToken.None,
                TaskContinuationOptions.OnlyOnFaulted,
                TaskScheduler.Default
            );
            throw;
        }
    }
}
