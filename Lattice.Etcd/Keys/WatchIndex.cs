using Lattice.Etcd.Mvcc;

namespace Lattice.Etcd.Keys;

/// <summary>The watchers of a node by range. Callers hold the lock of the key space.</summary>
internal sealed class WatchIndex
{
    private readonly Dictionary<EtcdRange, HashSet<Watcher>> _keys = [];
    private readonly Dictionary<EtcdRange, HashSet<Watcher>> _ranges = [];

    public int Count { get; private set; }

    public Signal Added { get; } = new();

    public void Add(Watcher watcher)
    {
        Dictionary<EtcdRange, HashSet<Watcher>> table = watcher.Range.IsSingle ? _keys : _ranges;
        if (!table.TryGetValue(watcher.Range, out HashSet<Watcher>? watchers))
        {
            table[watcher.Range] = watchers = [];
        }

        watchers.Add(watcher);
        Count++;
        Added.Pulse();
    }

    public void Remove(Watcher watcher)
    {
        Dictionary<EtcdRange, HashSet<Watcher>> table = watcher.Range.IsSingle ? _keys : _ranges;
        table[watcher.Range].Remove(watcher);
        Count--;
        if (table[watcher.Range].Count == 0)
        {
            table.Remove(watcher.Range);
        }
    }

    /// <summary>Fails all streams, because the history that they have seen may not continue.</summary>
    public void Reset()
    {
        foreach (Watcher watcher in _keys.Values.Concat(_ranges.Values).SelectMany(watchers => watchers))
        {
            watcher.Session.Fail();
        }
    }

    /// <summary>Passes the changes that are being committed to their watchers.</summary>
    public void Publish(Store store)
    {
        if (Count == 0)
        {
            return;
        }

        var matches = new Dictionary<HashSet<Watcher>, List<Change>>();
        for (int i = store.Index.PositionOf(store.Committed.Revision + 1); i < store.Index.Changes.Count; i++)
        {
            Change change = store.Index.Changes[i];
            if (change.Current.Key.IsEmpty)
            {
                // The mark of a restore. Watchers that wait for an abandoned revision learn that when they are created again.
                Reset();
                return;
            }

            if (_keys.TryGetValue(new EtcdRange(change.Current.Key, ByteString.Empty), out HashSet<Watcher>? ofKey))
            {
                ChangesOf(ofKey).Add(change);
            }

            foreach ((EtcdRange range, HashSet<Watcher> watchers) in _ranges)
            {
                if (range.Contains(change.Current.Key))
                {
                    ChangesOf(watchers).Add(change);
                }
            }
        }

        foreach ((HashSet<Watcher> watchers, List<Change> changes) in matches)
        {
            long bytes = changes.Sum(static change => (long)VersionIndex.SizeOf(change.Current) + VersionIndex.SizeOf(change.Previous));
            foreach (Watcher watcher in watchers)
            {
                watcher.Session.Push(watcher, changes, bytes);
            }
        }

        List<Change> ChangesOf(HashSet<Watcher> watchers) =>
            matches.TryGetValue(watchers, out List<Change>? list) ? list : matches[watchers] = [];
    }
}
