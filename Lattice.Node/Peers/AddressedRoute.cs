namespace Lattice.Node.Peers;

/// <summary>
/// Route to a peer through its known addresses. Connects on the first frame. Frames are dropped without a connection, and Raft
/// resends them.
/// </summary>
/// <param name="connect">Creates a connection; returns null on failure.</param>
public sealed class AddressedRoute(Func<Task<FrameConnection?>> connect) : IPeerRoute, IDisposable
{
    // Time for which a frame waits for a connection. An attempt to reach an address that does not respond takes seconds.
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(250);

    private readonly FrameLink _link = new(connect);

    /// <inheritdoc/>
    public ValueTask SendAsync(ReadOnlyMemory<byte> frame) => _link.Open is { } open ? open.SendAsync(frame) : ConnectAndSendAsync(frame);

    /// <summary>Resets the retry delay after the peer has connected to this node.</summary>
    internal void ResetRetryDelay() => _link.ResetRetryDelay();

    /// <inheritdoc/>
    public void Dispose() => _link.Dispose();

    private async ValueTask ConnectAndSendAsync(ReadOnlyMemory<byte> frame)
    {
        await _link.ConnectAsync().WaitAsync(Timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        FrameConnection open = _link.Open ?? throw new IOException("The peer is unreachable.");
        await open.SendAsync(frame).ConfigureAwait(false);
    }
}
