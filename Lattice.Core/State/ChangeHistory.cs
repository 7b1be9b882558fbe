using System.Buffers.Binary;
using Lattice.Core.Commands;
using Lattice.Core.Storage;
using Lattice.Grains.Requests;
using Lattice.Protocol.Changes;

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

    // The records before _first are deleted.
    private readonly List<Header> _records = [];
    private int _first;

    // Revision of the last deleted record.
    private ulong _trimmed;

    // Waiting queries all read the same record.
    private (ulong Revision, List<StoredChange> Changes) _lastRead;

    private readonly record struct Header(ulong Revision, int Bytes);

    public TopicTable Topics { get; private set; } = TopicTable.Empty;

    /// <summary>Size of the change records.</summary>
    public long Bytes { get; private set; }

    /// <summary>Size of all change records since the history was loaded, including deleted ones.</summary>
    public long AddedBytes { get; private set; }

    /// <summary>Revision of the last new change record or topic table.</summary>
    public ulong Version { get; private set; }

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
                _trimmed = BinaryPrimitives.TryReadUInt64LittleEndian(after.ValueSpan, out ulong trimmed) ? trimmed : 0;
                break;
            case SystemKind.Changes when after.Exists:
                _records.Add(new Header(after.Revision, RecordOverhead + after.ValueLength));
                (Bytes, AddedBytes, Version) = (Bytes + _records[^1].Bytes, AddedBytes + _records[^1].Bytes, after.Revision);
                break;
            case SystemKind.Changes:
                RemoveUpTo(before.Revision);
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
        ulong oldest = Topics.Find(query.Topic.Span) is { } topic ? Math.Max(topic.Since, _trimmed) + 1 : revision + 2;
        int next = _records.BinarySearch(_first, _records.Count - _first, new Header(Math.Max(from, oldest), 0), ByRevision);
        next = next < 0 ? ~next : next;
        var found = new List<(ChangePosition, StoredChange)>();
        for (long bytes = 0; next < _records.Count && bytes < PageBytes; next++)
        {
            (ulong record, int size) = _records[next];
            int before = found.Count;
            if (_lastRead.Revision != record)
            {
                _lastRead = (record, ChangeRecords.Decode(ReadValue(record)));
            }

            for (int i = 0; i < _lastRead.Changes.Count; i++)
            {
                StoredChange change = _lastRead.Changes[i];
                if (change.Kind == StoredChangeKind.Moved || (query.Contains(change.Key.Span) && !SystemKeys.IsOfEtcd(change.Key.Span)))
                {
                    found.Add((new ChangePosition(record, (uint)i), query.WithPrevious ? change : change with { Previous = null }));
                }
            }

            bytes += found.Count > before ? size : RecordOverhead + (size / SkipDiscount);
        }

        bool isLast = next == _records.Count;
        return new ChangePage(query.Topic, oldest, isLast ? revision + 1 : _records[next].Revision, isLast, found);
    }

    /// <summary>Commands that delete the oldest records: those up to a revision, and those beyond a size.</summary>
    public List<Command> Trim(ulong upTo, long maxBytes)
    {
        var revisions = new List<ulong>();
        long left = Bytes;
        for (int i = _first; i < _records.Count && i - _first < DeletesPerBatch && (left > maxBytes || _records[i].Revision <= upTo); i++)
        {
            revisions.Add(_records[i].Revision);
            left -= _records[i].Bytes;
        }

        return [.. revisions.Chunk(DeletesPerCommand).Select(Delete)];
    }

    // The condition keeps a delayed command from lowering the mark.
    private static Command Delete(ulong[] revisions)
    {
        byte[] last = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(last, revisions[^1]);
        return new Command(
            [Condition.Exists(SystemKeys.Changes(revisions[^1]))],
            [.. revisions.Select(revision => Operation.Delete(SystemKeys.Changes(revision))), Operation.Put(SystemKeys.Trimmed, last)]
        );
    }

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

    private void RemoveUpTo(ulong revision)
    {
        while (_first < _records.Count && _records[_first].Revision <= revision)
        {
            Bytes -= _records[_first++].Bytes;
        }

        if (_first > _records.Count / 2)
        {
            _records.RemoveRange(0, _first);
            (_first, _lastRead) = (0, default);
        }
    }
}
