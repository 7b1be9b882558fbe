namespace Lattice.Node.Peers;

/// <summary>
/// Connection to a peer that is opened on demand. After a failure, the delay before the next attempt doubles. Thread-safe.
/// </summary>
/// <param name="connect">Creates a connection; returns null on failure.</param>
internal sealed class FrameLink(Func<Task<FrameConnection?>> connect) : IDisposable
{
    private const long FirstPauseMs = 50;
    private const long LongestPauseMs = 1000;

    private readonly Lock _gate = new();
    private volatile FrameConnection? _connection;
    private Task _connecting = Task.CompletedTask;
    private long _pause = FirstPauseMs;
    private long _nextAttempt;
    private bool _disposed;

    /// <summary>The connection; null if it is not open.</summary>
    public FrameConnection? Open => _connection is { IsOpen: true } open ? open : null;

    /// <summary>Returns the pending connection attempt, or starts one if the retry delay is over.</summary>
    public Task ConnectAsync()
    {
        lock (_gate)
        {
            if (_connecting.IsCompleted && Open is null && Environment.TickCount64 >= Volatile.Read(ref _nextAttempt) && !_disposed)
            {
                _connecting = Task.Run(AttemptAsync);
            }

            return _connecting;
        }
    }

    /// <summary>Allows an attempt at once.</summary>
    public void ResetRetryDelay() => Volatile.Write(ref _nextAttempt, 0);

    /// <summary>Closes the connection and stops reconnecting.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _disposed = true;
        }

        _connection?.Abort();
    }

    private async Task AttemptAsync()
    {
        FrameConnection? made = await connect().ConfigureAwait(false);
        lock (_gate)
        {
            _pause = made is null ? Math.Min(2 * _pause, LongestPauseMs) : FirstPauseMs;
            Volatile.Write(ref _nextAttempt, Environment.TickCount64 + _pause);
            _connection = made;
            if (!_disposed)
            {
                return;
            }
        }

        made?.Abort();
    }
}
