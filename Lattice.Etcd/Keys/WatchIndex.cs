using Lattice.Etcd.Mvcc;
using Lattice.Protocol.Requests;

namespace Lattice.Etcd.Keys;

/// <summary>The watchers of a node by range. Callers hold the lock of the key space.</summary>
internal sealed class WatchIndex
{
    // By the prefix that all keys of a range have, so that a change meets only the ranges that may contain it.
    private readonly Dictionary<ByteString, Dictionary<EtcdRange, HashSet<Watcher>>> _byPrefix = new(KeyComparer.Instance);
    private readonly Dictionary<int, long> _prefixLengths = [];

    public int Count { get; private set; }

    public Signal Added { get; } = new();

    public void Add(Watcher watcher)
    {
        ByteString prefix = watcher.Range.CommonPrefix;
        if (!_byPrefix.TryGetValue(prefix, out Dictionary<EtcdRange, HashSet<Watcher>>? ranges))
        {
            _byPrefix[prefix] = ranges = [];
        }

        if (!ranges.TryGetValue(watcher.Range, out HashSet<Watcher>? watchers))
        {
            ranges[watcher.Range] = watchers = [];
        }

        _prefixLengths.AddOrRemove(prefix.Length, 1);
        watchers.Add(watcher);
        Count++;
        Added.Pulse();
    }

    public void Remove(Watcher watcher)
    {
        ByteString prefix = watcher.Range.CommonPrefix;
        Dictionary<EtcdRange, HashSet<Watcher>> ranges = _byPrefix[prefix];
        ranges[watcher.Range].Remove(watcher);
        _prefixLengths.AddOrRemove(prefix.Length, -1);
        Count--;
        if (ranges[watcher.Range].Count == 0)
        {
            ranges.Remove(watcher.Range);
        }

        if (ranges.Count == 0)
        {
            _byPrefix.Remove(prefix);
        }
    }

    /// <summary>Fails all streams, because the history that they have seen may not continue.</summary>
    public void Reset()
    {
        foreach (Watcher watcher in _byPrefix.Values.SelectMany(ranges => ranges.Values).SelectMany(watchers => watchers))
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

            foreach (HashSet<Watcher> watchers in WatchersOf(change.Current.Key))
            {
                ChangesOf(watchers).Add(change);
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

    private IEnumerable<HashSet<Watcher>> WatchersOf(ByteString key) =>
        from length in _prefixLengths.Keys
        where length <= key.Length
        let ranges = _byPrefix.GetValueOrDefault(UnsafeByteOperations.UnsafeWrap(key.Memory[..length]))
        where ranges is not null
        from range in ranges
        where range.Key.Contains(key)
        select range.Value;
}
