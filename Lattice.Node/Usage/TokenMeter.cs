namespace Lattice.Node.Usage;

/// <summary>
/// Counts the requests of one token on this node, limits their rate, and remembers the size of the token's records. Thread-safe.
/// </summary>
internal sealed class TokenMeter(TimeProvider time)
{
    // A rate is the mean over one to two such periods.
    private static readonly TimeSpan RatePeriod = TimeSpan.FromSeconds(2);

    // The requests of other nodes use up at most this many seconds of the quota.
    private const double MaxChargedSeconds = 8;

    // More than the last batch that the quota has admitted.
    private const double MaxOverdraft = 1000;

    private readonly Lock _gate = new();
    private long _requests;
    private long _rejected;
    private long _bytes;

    // A token bucket that holds the quota of one second. It stores the used part, so it begins full whatever the quota.
    private double _used;
    private long _refilledAt = time.GetTimestamp();
    private (long At, long Requests) _earlier = (time.GetTimestamp(), 0);
    private (long At, long Requests) _later = (time.GetTimestamp(), 0);

    /// <summary>Requests that this node has accepted.</summary>
    public long Requests => Volatile.Read(ref _requests);

    /// <summary>Requests that this node has rejected because of a quota.</summary>
    public long Rejected => Volatile.Read(ref _rejected);

    /// <summary>Size of the token's records in the whole cluster, as last summed up.</summary>
    public long Bytes
    {
        get => Volatile.Read(ref _bytes);
        set => Volatile.Write(ref _bytes, value);
    }

    public void CountAccepted(int requests) => Interlocked.Add(ref _requests, requests);

    public void CountRejected(int requests) => Interlocked.Add(ref _rejected, requests);

    /// <summary>Takes requests from the quota unless it is used up. The last ones may exceed it, which delays the next.</summary>
    public bool TryTake(int requests, long quota)
    {
        lock (_gate)
        {
            bool hasRoom = Refill(quota) < quota;
            _used += hasRoom ? requests : 0;
            return hasRoom;
        }
    }

    /// <summary>Takes requests that come before all others, from the quota of the next seconds.</summary>
    public bool TryOverdraw(int requests, long quota)
    {
        lock (_gate)
        {
            bool hasRoom = Refill(quota) + requests <= (MaxChargedSeconds * quota) + MaxOverdraft;
            _used += hasRoom ? requests : 0;
            return hasRoom;
        }
    }

    /// <summary>Takes requests from the quota that other nodes have accepted. They delay the next ones by at most some seconds.</summary>
    public void Charge(long requests, long quota)
    {
        lock (_gate)
        {
            _used = Math.Max(Refill(quota), Math.Min(_used + requests, MaxChargedSeconds * quota));
        }
    }

    /// <summary>Returns the recent requests per second on this node. Has to be called regularly.</summary>
    public double MeasureRate()
    {
        lock (_gate)
        {
            if (time.GetElapsedTime(_later.At) >= RatePeriod)
            {
                (_earlier, _later) = (_later, (time.GetTimestamp(), Requests));
            }

            return (Requests - _earlier.Requests) / Math.Max(1, time.GetElapsedTime(_earlier.At).TotalSeconds);
        }
    }

    private double Refill(long quota)
    {
        long now = time.GetTimestamp();
        _used = Math.Max(0, _used - (quota * time.GetElapsedTime(_refilledAt, now).TotalSeconds));
        _refilledAt = now;
        return _used;
    }
}
