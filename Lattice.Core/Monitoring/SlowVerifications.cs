namespace Lattice.Core.Monitoring;

/// <summary>
/// Tells when verification is slow for a whole minute. A single slow batch only means that it was large, or that its thread lost the core.
/// Thread-safe.
/// </summary>
internal sealed class SlowVerifications(TimeProvider time)
{
    private const int FewestBatches = 20;

    private static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private long _began = time.GetTimestamp();
    private TimeSpan _total;
    private int _batches;
    private int _slowBatches;

    /// <returns>The mean time of a batch, if this one ends a minute in which most were slow; otherwise null.</returns>
    public TimeSpan? Add(TimeSpan took)
    {
        lock (_gate)
        {
            _total += took;
            _batches++;
            _slowBatches += took >= Slow ? 1 : 0;
            if (time.GetElapsedTime(_began) < Window)
            {
                return null;
            }

            TimeSpan? mean = _batches >= FewestBatches && _slowBatches > _batches / 2 ? _total / _batches : null;
            (_began, _total, _batches, _slowBatches) = (time.GetTimestamp(), TimeSpan.Zero, 0, 0);
            return mean;
        }
    }
}
