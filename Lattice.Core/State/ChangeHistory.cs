using Lattice.Core.Commands;
using Lattice.Core.Storage;
using Lattice.Grains.Requests;
using Lattice.Protocol.Changes;
using Lattice.Protocol.Requests;

namespace Lattice.Core.State;

/// <summary>Reads the committed change records of a group (<c>docs/internals/watches.md</c>). Used by the group's loop.</summary>
internal sealed class ChangeHistory(RecordStore store)
{
    // The group waits while a page is read.
    private const int PageBytes = 256 << 10;

    // A record without a requested change is not sent, and counts this much less. So a quiet watch keeps up with large writes.
    private const int SkipDiscount = 16;

    // Size of a record beside its value. It also bounds the number of records in memory and in a page.
    private const int RecordOverhead = 256;

    private const int DeletesPerCommand = 250;
    private const int DeletesPerBatch = 8 * DeletesPerCommand;

    private static readonly Comparer<Header> ByRevision = Comparer<Header>.Create((a, b) => a.Revision.CompareTo(b.Revision));

    // Deleted records stay until they are half of the list. All before _first are deleted.
    private readonly List<Header> _records = [];
    private readonly HistoryShares _shares = new();
    private int _first;
    private int _deleted;

    private TrimMarks _marks = TrimMarks.None;
    private ulong _marksRevision;

    // Waiting queries all read the same record.
    private (ulong Revision, List<StoredChange> Changes) _lastRead;

    private readonly record struct Header(ulong Revision, int Bytes, HistoryShares.Claim[] Claims)
    {
        public bool IsDeleted => Bytes == 0;

        public static Header Deleted(ulong revision) => new(revision, 0, []);
    }

    public TopicTable Topics { get; private set; } = TopicTable.Empty;

    /// <summary>Size of the change records.</summary>
    public long Bytes { get; private set; }

    /// <summary>Size of all change records since the history was loaded, including deleted ones.</summary>
    public long AddedBytes { get; private set; }

    /// <summary>Revision of the last new change record or topic table.</summary>
    public ulong Version { get; private set; }

    /// <summary>Revision of the oldest change record; null if there is none.</summary>
    public ulong? OldestRevision => _first < _records.Count ? _records[_first].Revision : null;

    public bool IsEmpty => Bytes == 0 && Topics.IsEmpty;

    /// <summary>Follows a committed change of a system record.</summary>
    public void Add(SystemKind kind, StateRecord before, StateRecord after)
    {
        switch (kind)
        {
            case SystemKind.Topics:
                Topics = TopicTable.Decode(after.ValueSpan, after.Revision);
                Version = Math.Max(Version, after.Revision);
                break;
            case SystemKind.Trimmed:
                (_marks, _marksRevision) = (TrimMarks.Decode(after.ValueSpan), after.Revision);
                break;
            case SystemKind.Changes when after.Exists:
                int bytes = RecordOverhead + after.ValueLength;
                _records.Add(new Header(after.Revision, bytes, _shares.Add(after.Value, after.Revision, bytes)));
                (Bytes, AddedBytes, Version) = (Bytes + bytes, AddedBytes + bytes, after.Revision);
                break;
            case SystemKind.Changes:
                Remove(before.Revision);
                break;
        }
    }

    /// <summary>Reads the next page of a watch.</summary>
    /// <param name="query">Topic and keys.</param>
    /// <param name="from">Lowest revision of a change record.</param>
    /// <param name="revision">Revision of the state.</param>
    public ChangePage Read(ChangeQuery query, ulong from, ulong revision)
    {
        // A replica that is behind the watch may not know the topic yet.
        ulong oldest = Topics.Find(query.Topic.Span) is { } topic ? Math.Max(topic.Since, _marks.Of(topic.Prefix)) + 1 : revision + 2;
        int next = Search(Math.Max(from, oldest));
        next = next < 0 ? ~next : next;
        bool withPrevious = query.Extras.HasFlag(ChangeExtras.Previous);
        var found = new List<(ChangePosition, StoredChange)>();
        for (long bytes = 0; next < _records.Count && bytes < PageBytes; next++)
        {
            if (_records[next].IsDeleted)
            {
                continue;
            }

            (ulong record, int size, _) = _records[next];
            int before = found.Count;
            if (_lastRead.Revision != record)
            {
                _lastRead = (record, ChangeRecords.Decode(ReadValue(record)));
            }

            for (int i = 0; i < _lastRead.Changes.Count; i++)
            {
                StoredChange change = _lastRead.Changes[i];
                if (IsRequested(change, query))
                {
                    found.Add((new ChangePosition(record, (uint)i), withPrevious ? change : change with { Previous = null }));
                }
            }

            bytes += found.Count > before ? size : RecordOverhead + (size / SkipDiscount);
        }

        bool isLast = next == _records.Count;
        return new ChangePage(query.Topic, oldest, isLast ? revision + 1 : _records[next].Revision, isLast, found);
    }

    /// <summary>
    /// Commands that delete the oldest records: those up to a revision, and those beyond a size unless they are within a share.
    /// </summary>
    /// <param name="upTo">The revision.</param>
    /// <param name="maxBytes">The size.</param>
    public List<Command> Trim(ulong upTo, long maxBytes)
    {
        var deleted = new List<Header>();

        long left = Bytes;
        for (int i = _first; i < _records.Count && deleted.Count < DeletesPerBatch; i++)
        {
            Header record = _records[i];
            bool isOld = record.Revision <= upTo;
            if (!isOld && left <= maxBytes)
            {
                break;
            }

            bool isKept = !isOld && _shares.IsWithinShare(record.Claims, maxBytes);
            if (!isKept && !record.IsDeleted)
            {
                deleted.Add(record);
                left -= record.Bytes;
            }
        }

        return deleted.Count == 0 ? [] : Delete(deleted, MarksWithout(deleted, ofAllUpTo: upTo));
    }

    private static bool IsRequested(StoredChange change, ChangeQuery query) =>
        change.Kind switch
        {
            StoredChangeKind.Moved => true,
            StoredChangeKind.NewExpiry when !query.Extras.HasFlag(ChangeExtras.NewExpiries) => false,
            _ => query.Contains(change.Key.Span) && !SystemKeys.IsOfEtcd(change.Key.Span),
        };

    /// <summary>Raises the marks first. The conditions keep delayed commands from lowering them, or deleting beyond them.</summary>
    private List<Command> Delete(List<Header> records, TrimMarks marks)
    {
        byte[] value = marks.Encode();
        byte[] key = SystemKeys.Trimmed;
        Condition isUnchanged = _marksRevision == 0 ? Condition.IsAbsent(key) : Condition.HasRevision(key, _marksRevision);
        var raise = new Command([isUnchanged], [Operation.Put(key, value)]);
        Condition isRaised = Condition.HasValue(key, value);
        IEnumerable<Operation> deletes = records.Select(record => Operation.Delete(SystemKeys.Changes(record.Revision)));
        return [raise, .. deletes.Chunk(DeletesPerCommand).Select(chunk => new Command([isRaised], chunk))];
    }

    /// <summary>Records up to a revision raise the mark of all topics, and later ones only the marks of their own topics.</summary>
    private TrimMarks MarksWithout(List<Header> deleted, ulong ofAllUpTo)
    {
        ulong ofAll = _marks.OfAll;
        var lastOfSegments = new Dictionary<HistoryShares.Segment, ulong>();
        foreach ((ulong revision, _, HistoryShares.Claim[] claims) in deleted)
        {
            if (revision <= ofAllUpTo)
            {
                ofAll = Math.Max(ofAll, revision);
                continue;
            }

            foreach (HistoryShares.Claim claim in claims)
            {
                lastOfSegments[claim.Segment] = revision;
            }
        }

        IEnumerable<(byte[] Topic, ulong Mark)> ofTopics = Topics.Topics.Select(topic => (topic.Prefix, MarkOf(topic.Prefix)));
        return new TrimMarks(ofAll, [.. ofTopics.Where(own => own.Mark > ofAll)]);

        ulong MarkOf(byte[] topic) =>
            lastOfSegments.Where(last => last.Key.Overlaps(topic)).Select(last => last.Value).Append(_marks.Of(topic)).Max();
    }

    private int Search(ulong revision) => _records.BinarySearch(_first, _records.Count - _first, Header.Deleted(revision), ByRevision);

    private ReadOnlyMemory<byte> ReadValue(ulong revision)
    {
        // A lost row fails the check like a damaged one.
        byte[] key = SystemKeys.Changes(revision);
        byte[]? row = store.ReadStored(key);
        if (row is null)
        {
            store.Check(key, default);
        }

        return new StateRecord(row).Value;
    }

    private void Remove(ulong revision)
    {
        int place = Search(revision);
        if (place < 0)
        {
            // Only a record that a client wrote before the prefix was reserved can be out of order.
            return;
        }
        Bytes -= _records[place].Bytes;
        _shares.Remove(_records[place].Claims);
        _records[place] = Header.Deleted(revision);
        while (_first < _records.Count && _records[_first].IsDeleted)
        {
            _first++;
        }

        if (++_deleted > _records.Count / 2)
        {
            _records.RemoveAll(static record => record.IsDeleted);
            (_first, _deleted, _lastRead) = (0, 0, default);
        }
    }
}
