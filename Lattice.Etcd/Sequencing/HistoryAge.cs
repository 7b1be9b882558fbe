using Lattice.Etcd.Mvcc;

namespace Lattice.Etcd.Sequencing;

/// <summary>
/// Finds the revision up to which the settings allow a compaction. Revisions have no time, so each node notes when it has seen them, by its
/// monotonic clock. After a start or a reload, a node therefore keeps the history for the whole time again.
/// </summary>
internal sealed class HistoryAge(LayerOptions options)
{
    // The history exceeds its limit by up to this part of it, so that compactions are rare.
    private const int Steps = 10;

    private readonly Queue<(long At, long Revision)> _seen = [];
    private Store? _store;
    private long _lastAt;
    private long _aged;

    /// <summary>Has to be called regularly.</summary>
    public void Note(Store store)
    {
        if (_store != store)
        {
            (_store, _aged) = (store, 0);
            _seen.Clear();
        }

        if (options.KeepTime > TimeSpan.Zero && (_seen.Count == 0 || options.Time.GetElapsedTime(_lastAt) >= options.KeepTime / Steps))
        {
            _seen.Enqueue((_lastAt = options.Time.GetTimestamp(), store.Committed.Revision));
        }

        while (_seen.TryPeek(out (long At, long Revision) oldest) && options.Time.GetElapsedTime(oldest.At) >= options.KeepTime)
        {
            _aged = _seen.Dequeue().Revision;
        }
    }

    /// <summary>Returns null if no compaction is due. With both limits, the one that keeps more applies.</summary>
    public long? FindCompaction(Store store)
    {
        Note(store);
        bool hasAge = options.KeepTime > TimeSpan.Zero;
        long oldest = Math.Min(store.Latest.Revision - options.KeepRevisions, hasAge ? _aged : long.MaxValue);
        bool isDue = oldest - Math.Max(store.Latest.Compacted, hasAge ? 1 : 0) > options.KeepRevisions / Steps;
        return isDue && (hasAge || options.KeepRevisions > 0) ? oldest : null;
    }
}
