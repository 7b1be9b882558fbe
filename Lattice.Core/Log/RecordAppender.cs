using Lattice.Core.Consensus;

namespace Lattice.Core.Log;

/// <summary>
/// Appends records to the end of the log. A record gets its sequence number and its offset at once, and waits in memory until
/// <see cref="LogFlusher"/> writes it. Thread-safe.
/// </summary>
internal sealed class RecordAppender(LogOptions options, Lock gate, PendingRecords pending, LogGroups groups, LogFlusher flusher)
{
    private long _appended;
    private long _urgent;

    /// <summary>Sequence number of the last record.</summary>
    public long Appended => Volatile.Read(ref _appended);

    /// <summary>Sequence number of the last record that a message waits for.</summary>
    public long Urgent => Volatile.Read(ref _urgent);

    /// <summary>Called on the appending thread after each append.</summary>
    public Action? OnAppended { get; set; }

    /// <summary>Continues after the last record of a recovered log.</summary>
    public void Continue(long sequence) => _appended = _urgent = sequence;

    public long AppendHardState(GroupState group, HardState hard, bool lazy)
    {
        long sequence;
        lock (gate)
        {
            flusher.ThrowIfFailed();
            RecordBody.WriteAppendPrefix(
                Reserve(LogRecordType.Append, RecordBody.AppendPrefixBytes(hardState: true), out _),
                group.Id,
                hard,
                0,
                0
            );
            group.Hard = hard;
            group.Recorded = true;
            sequence = Publish(lazy);
        }

        OnAppended?.Invoke();
        return sequence;
    }

    /// <summary>Appends one record with the hard state, if given, and <paramref name="count"/> entries.</summary>
    /// <param name="from">Position of the first entry in <paramref name="entries"/>.</param>
    /// <param name="bytes">Size of the entries in the record, headers included.</param>
    /// <param name="place">Location of the first entry in the log.</param>
    public long AppendEntries(
        GroupState group,
        IReadOnlyList<Entry> entries,
        int from,
        int count,
        int bytes,
        HardState? hard,
        out EntryLocation place
    )
    {
        int prefix = RecordBody.AppendPrefixBytes(hard is not null);
        ulong first = entries[from].Index;
        long sequence;
        lock (gate)
        {
            flusher.ThrowIfFailed();
            Span<byte> body = Reserve(LogRecordType.Append, prefix + bytes, out long offset);
            RecordBody.WriteAppendPrefix(body, group.Id, hard, count, first);
            Span<byte> rest = body[prefix..];
            for (int i = from; i < from + count; i++)
            {
                rest = rest[RecordBody.WriteEntry(rest, entries[i])..];
            }

            place = new EntryLocation(pending.Segment, offset + prefix);
            sequence = pending.LastSequence;
            if (first == group.Compacted.Index + 1)
            {
                // The new entries replace all that the group had.
                if (group.FirstLive != GroupState.None)
                {
                    group.ReleaseSegments(sequence, place.Segment, flusher.Synced);
                }
                else
                {
                    group.SetFirstLive(place.Segment);
                }
            }

            group.LastIndex = entries[from + count - 1].Index;
            group.Hard = hard ?? group.Hard;
            group.Recorded = true;
            Publish(lazy: false);
        }

        OnAppended?.Invoke();
        return sequence;
    }

    public long AppendPosition(GroupState group, LogRecordType type, LogPosition position, ulong lastIndex, uint firstLive)
    {
        bool lazy = type == LogRecordType.Compact;
        long sequence;
        lock (gate)
        {
            flusher.ThrowIfFailed();
            RecordBody.WritePosition(Reserve(type, RecordBody.PositionBytes, out _), group.Id, position);
            group.Compacted = position;
            group.LastIndex = lastIndex;
            group.Recorded = true;
            group.ReleaseSegments(pending.LastSequence, firstLive, flusher.Synced);
            sequence = Publish(lazy);
        }

        OnAppended?.Invoke();
        return sequence;
    }

    /// <inheritdoc cref="WriteAheadLog.BeginSegment"/>
    public uint BeginSegment()
    {
        uint segment;
        lock (gate)
        {
            flusher.ThrowIfFailed();
            Rotate(recordBytes: 0);
            segment = pending.Segment;
            Publish(lazy: true);
        }

        OnAppended?.Invoke();
        return segment;
    }

    /// <summary>Reserves space for a record, in a new segment if the active one is full; returns the span for its body.</summary>
    public Span<byte> Reserve(LogRecordType type, int bodyBytes, out long bodyOffset)
    {
        int size = LogRecord.SizeOf(bodyBytes);
        if (!pending.Fits(size))
        {
            Rotate(size);
        }

        return pending.Add(type, bodyBytes, out bodyOffset);
    }

    /// <summary>Appends the first record of a segment.</summary>
    public void AppendSegmentStart() =>
        groups.WriteStart(pending.Add(LogRecordType.SegmentStart, groups.StartBytes, out _), pending.Segment);

    public long Publish(bool lazy)
    {
        long sequence = pending.LastSequence;
        Volatile.Write(ref _appended, sequence);
        if (!lazy)
        {
            Volatile.Write(ref _urgent, sequence);
        }

        return sequence;
    }

    private void Rotate(int recordBytes)
    {
        pending.NextSegment(Math.Max(options.SegmentBytes, PendingRecords.LengthFor(LogRecord.SizeOf(groups.StartBytes), recordBytes)));
        AppendSegmentStart();
    }
}

/// <summary>Location of a record's first entry.</summary>
internal readonly record struct EntryLocation(uint Segment, long Offset);
