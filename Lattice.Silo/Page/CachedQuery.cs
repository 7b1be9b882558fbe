namespace Lattice.Silo.Page;

/// <summary>
/// Shares the result of a slow query between several viewers. At most one query runs at a time, and none without a viewer. If the
/// query takes too long, the viewer gets the last result, unless that is too old.
/// </summary>
/// <param name="look">Runs the query; null: the result is currently unavailable. Waiting viewers receive its exceptions.</param>
/// <param name="fresh">Time during which a result is reused.</param>
/// <param name="time">Clock.</param>
internal sealed class CachedQuery<T>(Func<Task<T?>> look, TimeSpan fresh, TimeProvider time)
    where T : class
{
    private static readonly TimeSpan LongAgo = TimeSpan.FromSeconds(15);

    private readonly Lock _gate = new();
    private Task<T?>? _inFlight;
    private T? _last;
    private long _seenAt;

    /// <summary>Returns the result; null: it is currently unavailable.</summary>
    /// <param name="timeout">Timeout of the wait for the query.</param>
    public async Task<T?> GetAsync(TimeSpan timeout)
    {
        Task<T?> looking;
        lock (_gate)
        {
            if (_last is not null && time.GetElapsedTime(_seenAt) < fresh)
            {
                return _last;
            }

            looking = _inFlight ??= LookAsync();
        }

        await ((Task)looking).WaitAsync(timeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (looking.IsCompleted)
        {
            return await looking.ConfigureAwait(false);
        }

        lock (_gate)
        {
            return time.GetElapsedTime(_seenAt) < LongAgo ? _last : null;
        }
    }

    private async Task<T?> LookAsync()
    {
        // Leaves the caller's lock before the query starts.
        await Task.Yield();
        T? seen = null;
        try
        {
            seen = await look().ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                (_last, _seenAt, _inFlight) = (seen, time.GetTimestamp(), null);
            }
        }

        return seen;
    }
}
