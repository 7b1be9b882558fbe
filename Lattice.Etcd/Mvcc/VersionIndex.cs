using System.Collections.Immutable;

namespace Lattice.Etcd.Mvcc;

/// <summary>A version of a key, and the key at the revision before.</summary>
internal readonly record struct Change(KeyValue Current, KeyValue? Previous);

/// <summary>All versions that are not compacted, by key and by revision. Versions are immutable: responses share them.</summary>
internal sealed class VersionIndex
{
    // Approximate memory beside the bytes of keys and values.
    private const int VersionOverhead = 160;
    private const int KeyOverhead = 200;

    private readonly Dictionary<ByteString, History> _versions = new(KeyComparer.Instance);
    private readonly SortedSet<History> _keys = new(Comparer<History>.Create(static (a, b) => a.Key.Span.SequenceCompareTo(b.Key.Span)));

    // The keys that exist. Unlike a SortedSet, this tree knows their positions.
    private readonly ImmutableSortedSet<ByteString>.Builder _existing = ImmutableSortedSet.CreateBuilder(KeyComparer.Instance);
    private readonly Dictionary<long, SortedSet<ByteString>> _leased = [];
    private readonly List<Change> _changes = [];
    private readonly PrefixSizes _prefixes = new();

    /// <summary>The changes from the compacted revision on, in order.</summary>
    public IReadOnlyList<Change> Changes => _changes;

    public long Bytes { get; private set; }

    /// <summary>Number of keys that exist.</summary>
    public long Keys => _existing.Count;

    /// <summary>Sum of the hashes of the keys that exist.</summary>
    public ulong Digest { get; private set; }

    public static int SizeOf(KeyValue? version) => version is null ? 0 : VersionOverhead + version.Key.Length + version.Value.Length;

    public KeyValue? Get(ByteString key, long revision = long.MaxValue) => _versions.GetValueOrDefault(key)?.At(revision);

    /// <summary>Returns the keys that existed at a revision, in order.</summary>
    public IEnumerable<KeyValue> Range(EtcdRange range, long revision = long.MaxValue)
    {
        if (range.IsSingle)
        {
            return Get(range.Key, revision) is { } version ? [version] : [];
        }

        return KeysFrom(range.Key).TakeWhile(key => range.Contains(key.Key)).Select(key => key.At(revision)).OfType<KeyValue>();
    }

    /// <summary>Returns the length of <see cref="Range"/>. It reads the range or the later changes, whichever are fewer.</summary>
    public long CountKeys(EtcdRange range, long revision)
    {
        int existing = range.IsSingle ? 0 : (range.IsUnbounded ? _existing.Count : KeysBefore(range.End)) - KeysBefore(range.Key);
        int firstLater = PositionOf(revision + 1);
        if (existing <= _changes.Count - firstLater)
        {
            return Range(range, revision).LongCount();
        }

        IEnumerable<KeyValue> later = _changes.Skip(firstLater).Select(change => change.Current).Where(next => range.Contains(next.Key));
        return existing + later.Count(IsDeletion) - later.Count(IsCreation);

        static bool IsDeletion(KeyValue version) => version.Version == 0;
        static bool IsCreation(KeyValue version) => version.Version == 1;
    }

    /// <summary>Returns the part of <see cref="Bytes"/> that belongs to the keys with a prefix.</summary>
    public long BytesUnder(ByteString prefix) => _prefixes.Get(prefix, Measure);

    public ByteString[] KeysOf(long lease) => _leased.TryGetValue(lease, out SortedSet<ByteString>? keys) ? [.. keys] : [];

    /// <summary>Returns the position in <see cref="Changes"/> of the first change at or after a revision.</summary>
    public int PositionOf(long revision) => CountBefore(_changes, revision, static change => change.Current.ModRevision);

    /// <summary>
    /// If a restore has skipped a revision, returns the one at which the history continues. A change of the empty key marks that.
    /// </summary>
    public long? EndOfGap(long revision) =>
        revision > 1
        && _changes.ElementAtOrDefault(PositionOf(revision)).Current is { Key.IsEmpty: true } mark
        && mark.ModRevision > revision
            ? mark.ModRevision
            : null;

    /// <summary>Returns the versions from before the compacted revision in any order, and then all others in order.</summary>
    public KeyValue[] Capture(long compacted) =>
        [.. _versions.Values.Select(versions => versions[0]).Where(v => v.ModRevision < compacted), .. _changes.Select(c => c.Current)];

    /// <param name="isChange">False for a version from before the compacted revision.</param>
    public void Append(KeyValue version, bool isChange = true)
    {
        version.Seal();
        KeyValue? previous = null;
        if (_versions.TryGetValue(version.Key, out History? versions))
        {
            // The versions share one copy of the key.
            version.Key = versions.Key;
            previous = versions[^1].Version > 0 ? versions[^1] : null;
            versions.Add(version);
        }
        else
        {
            versions = new History(version.Key) { version };
            _versions.Add(version.Key, versions);
            _keys.Add(versions);
            Count(version.Key, KeyOverhead);
        }

        Count(version.Key, SizeOf(version));
        Replace(previous, version);
        if (isChange)
        {
            // A transaction can put a key and then delete it.
            _changes.Add(
                new Change(version, previous?.ModRevision == version.ModRevision ? Get(version.Key, version.ModRevision - 1) : previous)
            );
        }
    }

    /// <summary>Undoes the changes after a revision.</summary>
    public void Truncate(long revision)
    {
        while (_changes.Count > 0 && _changes[^1].Current.ModRevision > revision)
        {
            KeyValue version = _changes[^1].Current;
            _changes.RemoveAt(_changes.Count - 1);
            History versions = _versions[version.Key];
            Remove(versions, versions.Count - 1, 1);
            Replace(version, Get(version.Key));
        }
    }

    /// <summary>Removes the versions that neither reads nor watches from a revision on can see.</summary>
    public void Compact(long revision)
    {
        for (int i = 0; i < _changes.Count && _changes[i].Current.ModRevision <= revision; i++)
        {
            _changes[i] = _changes[i] with { Previous = null };
            if (_versions.TryGetValue(_changes[i].Current.Key, out History? versions))
            {
                int older = CountBefore(versions, revision);
                bool isReplaced = older < versions.Count && versions[older].ModRevision == revision;
                Remove(versions, 0, older > 0 && !isReplaced && versions[older - 1].Version > 0 ? older - 1 : older);
            }
        }

        _changes.RemoveRange(0, PositionOf(revision));
    }

    private static int CountBefore(History versions, long revision) => CountBefore(versions, revision, static v => v.ModRevision);

    private static int CountBefore<T>(List<T> items, long revision, Func<T, long> revisionOf)
    {
        (int low, int high) = (0, items.Count);
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            (low, high) = revisionOf(items[middle]) < revision ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    private int KeysBefore(ByteString key) => _existing.IndexOf(key) is var position and >= 0 ? position : ~_existing.IndexOf(key);

    private void Count(ByteString key, long bytes)
    {
        Bytes += bytes;
        _prefixes.Add(key, bytes);
    }

    private long Measure(ByteString prefix) =>
        KeysFrom(prefix).TakeWhile(key => key.Key.Span.StartsWith(prefix.Span)).Sum(key => KeyOverhead + key.Sum(v => (long)SizeOf(v)));

    private IEnumerable<History> KeysFrom(ByteString key)
    {
        var first = new History(key);
        return _keys.Max is { } last && _keys.Comparer.Compare(first, last) <= 0
            ? _keys.GetViewBetween(first, last)
            : Enumerable.Empty<History>();
    }

    private void Remove(History versions, int first, int count)
    {
        for (int i = first; i < first + count; i++)
        {
            Count(versions.Key, -SizeOf(versions[i]));
        }

        versions.RemoveRange(first, count);
        if (versions.Count == 0)
        {
            _versions.Remove(versions.Key);
            _keys.Remove(versions);
            Count(versions.Key, -KeyOverhead);
        }
        else if (versions.Count < versions.Capacity / 4)
        {
            versions.TrimExcess();
        }
    }

    private void Replace(KeyValue? before, KeyValue? after)
    {
        if (after?.Version > 0 != before?.Version > 0)
        {
            _ = after?.Version > 0 ? _existing.Add(after.Key) : _existing.Remove(before!.Key);
        }

        Digest += (after?.Version > 0 ? after.Hash : 0) - (before?.Version > 0 ? before.Hash : 0);
        if (before?.Lease == after?.Lease)
        {
            return;
        }

        if (before is { Lease: not 0 } && _leased[before.Lease].Remove(before.Key) && _leased[before.Lease].Count == 0)
        {
            _leased.Remove(before.Lease);
        }

        if (after is { Lease: not 0 })
        {
            if (!_leased.TryGetValue(after.Lease, out SortedSet<ByteString>? keys))
            {
                _leased[after.Lease] = keys = new SortedSet<ByteString>(KeyComparer.Instance);
            }

            keys.Add(after.Key);
        }
    }

    /// <summary>The versions of a key, oldest first.</summary>
    private sealed class History(ByteString key) : List<KeyValue>(capacity: 1)
    {
        public ByteString Key => key;

        public KeyValue? At(long revision)
        {
            int count = this[^1].ModRevision <= revision ? Count : CountBefore(this, revision + 1);
            return count > 0 && this[count - 1] is { Version: > 0 } found ? found : null;
        }
    }
}
