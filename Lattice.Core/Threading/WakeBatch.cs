namespace Lattice.Core.Threading;

/// <summary>
/// Delays this thread's calls of <see cref="ThreadParker.Wake"/> until the end of a scope. A worker that is woken for the first of several
/// groups would preempt this thread, and send a frame for each group. The scope must not wait for another thread.
/// </summary>
public readonly ref struct WakeBatch(bool isOutermost)
{
    [ThreadStatic]
    private static List<ThreadParker>? _delayed;

    [ThreadStatic]
    private static bool _isOpen;

    public static WakeBatch Begin()
    {
        var batch = new WakeBatch(isOutermost: !_isOpen);
        _isOpen = true;
        return batch;
    }

    /// <summary>Adds a wake-up to this thread's batch; false if there is none.</summary>
    internal static bool TryAdd(ThreadParker parker)
    {
        if (_isOpen && !(_delayed ??= []).Contains(parker))
        {
            _delayed.Add(parker);
        }

        return _isOpen;
    }

    public void Dispose()
    {
        if (isOutermost)
        {
            _isOpen = false;
            _delayed?.ForEach(static parker => parker.Wake());
            _delayed?.Clear();
        }
    }
}
