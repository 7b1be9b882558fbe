namespace Lattice.Core.Maintenance;

/// <summary>Limits the read rate of a scrub.</summary>
internal sealed class ScrubThrottle(long lowestBytesPerSecond, TimeProvider time, CancellationToken stop)
{
    private static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(100);

    // A large state is read faster than configured, so that damage does not stay hidden for days.
    private static readonly TimeSpan LongestForState = TimeSpan.FromHours(6);

    // A node that uses more of the machine's processors than this is busy, and the scrub then reads at a part of its rate.
    private const double BusyShare = 0.2;
    private const int SlowdownWhileBusy = 4;

    private long _bytesPerSecond;
    private long _bytesPerSecondWhileBusy;
    private bool _isBusy;
    private TimeSpan _processorTimeBefore;
    private long _sliceBegan = time.GetTimestamp();
    private long _sliceBytes;
    private long _bytes;
    private volatile bool _isHeld = true;
    private volatile bool _isHurried;

    /// <summary>Returns the processor time of the process.</summary>
    public Func<TimeSpan> ProcessorTime { get; init; } = () => Environment.CpuUsage.TotalTime;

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
    /// <param name="stateBytes">Size of the node's state.</param>
    /// <param name="yields">Whether the round slows down while the node is busy.</param>
    public void Begin(long stateBytes, bool yields = false)
    {
        Interlocked.Exchange(ref _bytes, 0);
        long neededBytesPerSecond = (long)(stateBytes / LongestForState.TotalSeconds);
        _bytesPerSecond = Math.Max(lowestBytesPerSecond, neededBytesPerSecond);
        _bytesPerSecondWhileBusy = yields ? Math.Max(lowestBytesPerSecond / SlowdownWhileBusy, neededBytesPerSecond) : _bytesPerSecond;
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

        TimeSpan processorTime = ProcessorTime();
        _isBusy = processorTime - _processorTimeBefore > BusyShare * Environment.ProcessorCount * time.GetElapsedTime(_sliceBegan);
        (_processorTimeBefore, _sliceBegan, _sliceBytes) = (processorTime, time.GetTimestamp(), 0);
    }

    private TimeSpan Due() =>
        TimeSpan.FromSeconds((double)_sliceBytes / (_isBusy ? _bytesPerSecondWhileBusy : _bytesPerSecond))
        - time.GetElapsedTime(_sliceBegan);
}
