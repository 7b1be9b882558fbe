namespace Lattice.Core.Maintenance;

/// <summary>Limits the read rate of a scrub.</summary>
internal sealed class ScrubThrottle(long lowestBytesPerSecond, TimeProvider time, CancellationToken stop)
{
    private static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(100);

    // A large state is read faster than configured, so that damage does not stay hidden for days.
    private static readonly TimeSpan LongestForState = TimeSpan.FromHours(6);

    private long _bytesPerSecond;
    private long _sliceBegan = time.GetTimestamp();
    private long _sliceBytes;
    private long _bytes;
    private volatile bool _isHeld = true;
    private volatile bool _isHurried;

    /// <summary>Whether the limit applies.</summary>
    public bool IsHeld
    {
        set => _isHeld = value;
    }

    /// <summary>Whether the limit is lifted for the present part of the round.</summary>
    public bool IsHurried
    {
        set => _isHurried = value;
    }

    /// <summary>Bytes read in this round.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>Starts a round.</summary>
    public void Begin(long stateBytes)
    {
        Interlocked.Exchange(ref _bytes, 0);
        _bytesPerSecond = Math.Max(lowestBytesPerSecond, (long)(stateBytes / LongestForState.TotalSeconds));
    }

    /// <summary>Records bytes read. Blocks if the rate is too high.</summary>
    /// <exception cref="OperationCanceledException">The node is stopping.</exception>
    public void Read(int count)
    {
        Interlocked.Add(ref _bytes, count);
        _sliceBytes += count;
        if (_sliceBytes < _bytesPerSecond * Slice.TotalSeconds)
        {
            return;
        }

        stop.ThrowIfCancellationRequested();
        while (_isHeld && !_isHurried && _bytesPerSecond > 0 && Due() is var due && due > TimeSpan.Zero)
        {
            // In steps, because the limit may be lifted meanwhile.
            stop.WaitHandle.WaitOne(due < Slice ? due : Slice);
            stop.ThrowIfCancellationRequested();
        }

        _sliceBegan = time.GetTimestamp();
        _sliceBytes = 0;
    }

    private TimeSpan Due() => TimeSpan.FromSeconds((double)_sliceBytes / _bytesPerSecond) - time.GetElapsedTime(_sliceBegan);
}
