using Lattice.Core.Consensus;
using Lattice.Core.Disk;

namespace Lattice.Core.Log;

/// <summary>
/// The write-ahead log of a node, shared by all its Raft groups, so that one <c>fdatasync</c> serves all of them (group commit).
/// A group appends from its own loop: the record gets its sequence number and its offset at once, and waits in memory. One thread
/// (<see cref="LogWriter"/>; in a simulation, the simulator) writes and syncs the pending records while the groups keep
/// appending. The log starts no threads and reads no clock. Public properties are thread-safe.
/// </summary>
internal sealed class WriteAheadLog : IDisposable
{
    private readonly Lock _gate = new();
    private readonly Lock _removing = new();
    private readonly LogOptions _options;
    private readonly SegmentFiles _files;
    private readonly EntryReader _entries;
    private readonly LogFlusher _flusher;
    private readonly PendingRecords _pending = new();
    private readonly LogGroups _groups = new();
    private long _mark;
    private long _cached;

    private WriteAheadLog(IDisk disk, string directory, LogOptions options)
    {
        _options = options;
        _files = new SegmentFiles(disk, directory) { LogId = options.NewLogId };
        _entries = new EntryReader(_files);
        _flusher = new LogFlusher(_files, options, _pending, _gate);
        Records = new RecordAppender(options, _gate, _pending, _groups, _flusher);
    }

    public LogRecovery Recovery { get; private set; } = new();

    public LogOptions Options => _options;

    /// <summary>Appends records.</summary>
    internal RecordAppender Records { get; }

    public long AppendedSequence => Records.Appended;

    public long SyncedSequence => _flusher.Synced;

    /// <summary>
    /// Sequence number of the last durable record: synced, or only written if <see cref="LogOptions.SyncOnWrite"/> is off.
    /// </summary>
    public long DurableSequence => _options.SyncOnWrite ? _flusher.Synced : _flusher.Written;

    /// <summary>The failure after which the log accepts no more appends; null while it works.</summary>
    public DiskFailedException? Failure => _flusher.Failure;

    /// <summary>Number of segment files, including the one preallocated for the next rotation.</summary>
    public int SegmentCount => _files.Count;

    public long FileBytes => _files.Bytes;

    /// <summary>Ids of the groups, ascending.</summary>
    public IReadOnlyList<uint> Groups
    {
        get
        {
            lock (_gate)
            {
                return _groups.Ids;
            }
        }
    }

    /// <summary>Size of the entries that are not compacted, of all groups.</summary>
    public long LiveBytes
    {
        get
        {
            lock (_gate)
            {
                return _groups.LiveBytes;
            }
        }
    }

    /// <summary>Bytes appended but not yet written. Grows while the disk is full.</summary>
    public long PendingBytes
    {
        get
        {
            lock (_gate)
            {
                return _pending.Bytes;
            }
        }
    }

    /// <summary>Segment that records are appended to; not the preallocated one behind it.</summary>
    internal uint NewestSegment
    {
        get
        {
            lock (_gate)
            {
                return _pending.Segment;
            }
        }
    }

    internal uint OldestSegment => _files.Oldest;

    /// <summary>Groups whose entries keep the log from shrinking to a number of segments.</summary>
    internal HashSet<uint> GroupsPinningMoreThan(int segments)
    {
        lock (_gate)
        {
            return _groups.Pinning(_pending.Segment - segments, _flusher.Synced);
        }
    }

    public bool HasPending => AppendedSequence > _flusher.Written;

    /// <summary>Called on the appending thread after each append.</summary>
    internal Action? Appended
    {
        set => Records.OnAppended = value;
    }

    /// <summary>Whether the last record is a mark, and durable.</summary>
    internal bool IsSealed => Volatile.Read(ref _mark) == AppendedSequence && !HasPending && !HasUnsynced;

    internal bool HasUrgent => Records.Urgent > _flusher.Written;

    internal bool HasUnsynced => _flusher.Written > _flusher.Synced;

    /// <summary>End of the written part of the log, as a <see cref="LogOffset"/>.</summary>
    internal long WrittenOffset => _flusher.WrittenOffset;

    internal long CacheShare => _options.EntryCacheBytes / Math.Max(1, _groups.Count);

    internal bool CacheOverLimit => Interlocked.Read(ref _cached) > _options.EntryCacheBytes;

    /// <summary>Whether the next segment should be preallocated now: it is missing, and the active one is more than half full.</summary>
    internal bool WantsNextSegment
    {
        get
        {
            long place = WrittenOffset;
            uint segment = (uint)(place >> 32);
            return (place & uint.MaxValue) > _options.SegmentBytes / 2 && _files.Find(segment + 1) is null;
        }
    }

    /// <summary>
    /// Opens the log in a directory; creates it if there are no segments. Recovery reads the whole log, cuts off a torn tail, and
    /// syncs what it found.
    /// </summary>
    /// <exception cref="LogCorruptException">Durable data is damaged or missing. Nothing was changed.</exception>
    /// <exception cref="LogVersionException">A newer version wrote the log. Nothing was changed.</exception>
    /// <exception cref="DiskFullException">No free space for a first or another segment.</exception>
    /// <exception cref="DiskFailedException">The disk failed.</exception>
    public static WriteAheadLog Open(IDisk disk, string directory, LogOptions options)
    {
        LogOptions.Validate(options);
        var log = new WriteAheadLog(disk, directory, options);
        try
        {
            log.Recover(disk, directory);
            return log;
        }
        catch
        {
            log.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Returns the log of a group; creates it if missing. Returns the same object until the group is removed. Thread-safe.
    /// </summary>
    public GroupLog Group(uint id)
    {
        lock (_gate)
        {
            GroupLog? group = _groups.Find(id);
            if (group is null)
            {
                group = new GroupLog(this, id);
                _groups.Add(group);
            }

            return group;
        }
    }

    /// <summary>
    /// Removes a group and its entries, if it exists. Its loop must have ended, and its <see cref="GroupLog"/> must no longer be
    /// used.
    /// </summary>
    public void RemoveGroup(uint id)
    {
        lock (_gate)
        {
            if (_groups.Find(id) is not { } group)
            {
                return;
            }

            if (group.State.Recorded)
            {
                // The group is removed from the table later: this record may start a segment, whose first record has to list the
                // group.
                RecordBody.WriteGroup(Records.Reserve(LogRecordType.GroupRemoved, RecordBody.GroupBytes, out _), id);
                group.State.ReleaseSegments(_pending.LastSequence, GroupState.None, _flusher.Synced);
                Records.Publish(lazy: true);
            }

            _groups.Remove(group);
            group.ReleaseCache();
        }

        Records.OnAppended?.Invoke();
    }

    /// <summary>
    /// Writes all pending records and syncs them, unless <see cref="LogOptions.SyncOnWrite"/> is off. This advances
    /// <see cref="DurableSequence"/>. Called by one thread at a time; groups can append and read meanwhile.
    /// </summary>
    /// <exception cref="DiskFullException">
    /// No free space. Pending records keep their sequence numbers and offsets: call again when there is space.
    /// </exception>
    /// <exception cref="DiskFailedException">
    /// The disk failed, so it is unknown which records are durable. The log never retries and accepts no more appends.
    /// </exception>
    public LogFlush Flush()
    {
        lock (_flusher.Gate)
        {
            try
            {
                return _flusher.Write();
            }
            finally
            {
                // Also after the disk became full: records that were written need not wait for the others.
                if (_options.SyncOnWrite && Failure is null)
                {
                    _flusher.Sync();
                }
            }
        }
    }

    /// <summary>Like <see cref="Flush"/>, but without syncing.</summary>
    internal LogFlush Write() => _flusher.Write();

    /// <summary>Syncs the records written so far.</summary>
    /// <exception cref="DiskFailedException">The disk failed; the log accepts no more appends.</exception>
    public void Sync() => _flusher.Sync();

    /// <summary>
    /// Flushes and syncs all records, then appends and syncs a mark, unless the last record is one. With a mark on disk, recovery
    /// can tell damage to the last write from a torn tail (see <see cref="LogTail"/>). Call this when the log is idle and before
    /// it is closed.
    /// </summary>
    public void Seal()
    {
        lock (_flusher.Gate)
        {
            Write();
            Sync();
            lock (_gate)
            {
                if (_mark == _pending.LastSequence)
                {
                    return;
                }

                Records.Reserve(LogRecordType.Mark, 0, out _);
                Volatile.Write(ref _mark, _pending.LastSequence);
                Records.Publish(lazy: true);
            }

            Write();
            Sync();
        }
    }

    /// <summary>
    /// Preallocates the next segment if it is missing; returns whether it did. Can run concurrently with <see cref="Flush"/>, so
    /// that a rotation does not wait for it.
    /// </summary>
    /// <exception cref="DiskFullException">No free space; nothing has changed.</exception>
    public bool PrepareNextSegment()
    {
        uint next = _flusher.WrittenSegment + 1;
        if (Failure is not null || _files.Find(next) is not null)
        {
            return false;
        }

        return _files.TryCreate(next, _options.SegmentBytes, _flusher.HasLargeWrites);
    }

    /// <summary>
    /// Deletes the oldest segments that no group needs; returns their number. Thread-safe; can run concurrently with
    /// <see cref="Flush"/>.
    /// </summary>
    /// <exception cref="IOException">A file could not be deleted. The log is unaffected; call again later.</exception>
    public int RemoveObsoleteSegments()
    {
        int removed = 0;
        lock (_removing)
        {
            while (IsObsolete(_files.Oldest))
            {
                _files.Delete(_files.Oldest);
                removed++;
            }
        }

        return removed;
    }

    /// <summary>
    /// Closes the files without flushing: pending records are lost, as in a crash. For a clean shutdown, call <see cref="Seal"/>
    /// first, as <see cref="LogWriter"/> does.
    /// </summary>
    public void Dispose() => _files.Dispose();

    /// <summary>Ends the active segment early, so that it can be deleted on an idle node. Returns the number of the next one.</summary>
    internal uint BeginSegment() => Records.BeginSegment();

    internal void Read(EntryIndex index, ulong from, Span<Entry> target) => _entries.Read(index, from, target);

    /// <summary>Verifies every record in the segments that are no longer written to. Can run concurrently with everything else.</summary>
    /// <param name="pace">Called with the number of bytes read, so that it can throttle.</param>
    /// <exception cref="LogCorruptException">A record is damaged.</exception>
    internal void CheckSealed(IDisk disk, Action<int> pace) => new SegmentCheck(disk, _files, pace).Run();

    internal void AddCachedBytes(long bytes) => Interlocked.Add(ref _cached, bytes);

    private void Recover(IDisk disk, string directory)
    {
        disk.CreateDirectory(directory);
        IReadOnlyList<Segment> segments = _files.OpenAll();
        bool created = segments.Count == 0;
        if (created)
        {
            _files.CleanUpAndSync();
            segments = [_files.Ensure(1, _options.SegmentBytes)];
        }

        var replay = new LogReplay(segments, _files.LogId);
        replay.Run();
        Recovery = replay.Describe(created, segments[0].Number);

        // The log is intact: from here on, files may be changed.
        if (!created)
        {
            _files.CleanUpAndSync();
            replay.Repair();
        }

        foreach (GroupReplay group in replay.Groups.Values)
        {
            _groups.Add(new GroupLog(this, group));
        }

        Records.Continue(replay.LastSequence);
        _flusher.Continue(replay.Active.Number, replay.Offset, replay.LastSequence, replay.Chain);
        _mark = replay.LastType is LogRecordType.Mark ? replay.LastSequence : 0;
        _pending.Continue(replay.Active.Number, replay.Active.File.Length, replay.Offset, replay.LastSequence);
        if (replay.Offset == SegmentHeader.Bytes)
        {
            lock (_gate)
            {
                long length = Math.Max(replay.Active.File.Length, PendingRecords.LengthFor(LogRecord.SizeOf(_groups.StartBytes), 0));
                _pending.Continue(replay.Active.Number, length, replay.Offset, replay.LastSequence);
                Records.AppendSegmentStart();
                Records.Publish(lazy: true);
            }

            Write();
            Sync();
        }
    }

    private bool IsObsolete(uint segment)
    {
        lock (_gate)
        {
            // The segment in which the last sync ended stays, as do all behind it. An older one may go only when the first record
            // of the next segment is durable: that record replaces everything deleted.
            return Failure is null && segment < _groups.OldestPin(_flusher.Synced).Segment && segment < _flusher.SyncedSegment;
        }
    }
}
