using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.Divergences;

namespace Lattice.Core.Log;

/// <summary>
/// The Raft log of one group within the node's <see cref="WriteAheadLog"/>. Only the group's loop uses it, one call at a time;
/// flushing runs concurrently. <see cref="Bytes"/> and <see cref="Count"/> are thread-safe.
/// </summary>
internal sealed class GroupLog : IRaftLogStorage
{
    /// <summary>
    /// Payload size above which an append continues in another record. Bounds the memory needed to write or verify a record.
    /// </summary>
    private const int RecordPayloadBytes = 4 << 20;

    private readonly WriteAheadLog _log;
    private readonly EntryIndex _index;
    private ulong _cachedFrom;
    private long _cachedBytes;
    private long _bytes;
    private int _count;

    internal GroupLog(WriteAheadLog log, uint id)
    {
        _log = log;
        _index = new EntryIndex();
        _cachedFrom = 1;
        Id = id;
        State = new GroupState(id);
    }

    /// <summary>Creates the log of a recovered group. No payload is cached.</summary>
    internal GroupLog(WriteAheadLog log, GroupReplay recovered)
    {
        _log = log;
        _index = recovered.Index;
        _cachedFrom = LastIndex + 1;
        Id = recovered.Id;
        Compacted = recovered.Compacted;
        long bytes = 0;
        for (ulong i = FirstIndex; i <= LastIndex; i++)
        {
            bytes += RecordBody.EntryHeaderBytes + _index[i].Length;
        }

        Publish(bytes, _index.Count);

        // A commit index can be durable although its entries were lost, so it is limited to the log. That costs time, never
        // safety (Raft paper, figure 2).
        HardState = recovered.Hard with { Commit = Math.Min(recovered.Hard.Commit, LastIndex) };
        State = new GroupState(Id)
        {
            Recorded = true,
            Hard = HardState,
            Compacted = Compacted,
            LastIndex = LastIndex,
        };
        if (_index.Count > 0)
        {
            State.SetFirstLive(_index[FirstIndex].Segment);
        }
    }

    public uint Id { get; }

    /// <summary>Term, vote and commit index as last appended. The commit index never exceeds the log.</summary>
    public HardState HardState { get; private set; }

    /// <inheritdoc/>
    public LogPosition Compacted { get; private set; }

    /// <inheritdoc/>
    public ulong FirstIndex => Compacted.Index + 1;

    /// <inheritdoc/>
    public ulong LastIndex => _index.Last;

    /// <summary>Segment that holds the last entry; null if there is none.</summary>
    internal uint? LastSegment => _index.Count > 0 ? _index[LastIndex].Segment : null;

    /// <summary>Size of the entries in the log, headers included.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    public int Count => Volatile.Read(ref _count);

    internal GroupState State { get; }

    /// <inheritdoc/>
    public ulong Term(ulong index)
    {
        if (index == Compacted.Index)
        {
            return Compacted.Term;
        }

        ThrowIfOutside(index, FirstIndex, LastIndex, nameof(index));
        return _index[index].Term;
    }

    /// <summary>Reads payloads that are not cached from the segments.</summary>
    /// <inheritdoc/>
    /// <exception cref="LogCorruptException">An entry in a segment is damaged.</exception>
    public IReadOnlyList<Entry> Entries(ulong from, ulong to, int maxBytes)
    {
        if (from >= to)
        {
            return [];
        }

        ThrowIfOutside(from, FirstIndex, LastIndex, nameof(from));
        ThrowIfOutside(to, from, LastIndex + 1, nameof(to));
        int count = 0;
        long size = 0;
        for (ulong i = from; i < to; i++)
        {
            size += _index[i].Length + RecordBody.EntryHeaderBytes;
            if (count > 0 && size > maxBytes)
            {
                break;
            }

            count++;
        }

        var result = new Entry[count];
        int read = 0;
        if (from < _cachedFrom)
        {
            read = (int)Math.Min((ulong)count, _cachedFrom - from);
            _log.Read(_index, from, result.AsSpan(0, read));
        }

        for (; read < count; read++)
        {
            result[read] = Verify(_index[from + (ulong)read].Cached!);
        }

        return result;
    }

    internal IEnumerable<Entry> Cached
    {
        get
        {
            for (ulong i = _cachedFrom; i <= LastIndex; i++)
            {
                yield return _index[i].Cached!;
            }
        }
    }

    /// <summary>Verifies the checksums of entries. Thread-safe.</summary>
    /// <exception cref="StateDivergenceException">An entry has changed since it was proposed.</exception>
    internal void ThrowIfDamaged(IReadOnlyList<Entry> entries)
    {
        for (int i = 0; i < entries.Count; i++)
        {
            Verify(entries[i]);
        }
    }

    private Entry Verify(Entry entry) =>
        entry.IsChecksumValid
            ? entry
            : throw new StateDivergenceException(
                new Divergence
                {
                    Kind = DivergenceKind.EntryChecksum,
                    Phase = DivergencePhase.Log,
                    Group = Id,
                    Entry = new LogPosition(entry.Index, entry.Term),
                    Message = $"Entry {entry.Index} of group {Id} changed in memory after it was proposed: its checksum does not match.",
                }
            );

    /// <summary>Reads the entries that the log still has after an index, a megabyte at a time.</summary>
    internal IEnumerable<Entry> EntriesAfter(ulong index)
    {
        for (ulong next = Math.Max(index + 1, FirstIndex); next <= LastIndex; )
        {
            foreach (Entry entry in Entries(next, LastIndex + 1, 1 << 20))
            {
                next++;
                yield return entry;
            }
        }
    }

    /// <summary>
    /// Appends entries, replacing all existing ones from the index of the first one on, and sets the hard state. They are
    /// readable at once, and durable when <see cref="WriteAheadLog.DurableSequence"/> reaches the returned number. A hard state
    /// that changes only the commit index is not urgent: it becomes durable with the next flush, or within
    /// <see cref="LogOptions.SyncInterval"/>.
    /// </summary>
    /// <exception cref="StateDivergenceException">An entry has changed since it was proposed.</exception>
    /// <exception cref="ArgumentException">
    /// The entries leave a gap, reach into the compacted part, or one of them is too large.
    /// </exception>
    /// <exception cref="DiskFailedException">The log failed earlier and accepts no more appends.</exception>
    public long Append(IReadOnlyList<Entry> entries, HardState? hard)
    {
        if (entries.Count == 0)
        {
            if (hard is not { } state || state == HardState)
            {
                return _log.AppendedSequence;
            }

            bool lazy = state.Term == HardState.Term && state.Vote == HardState.Vote;
            HardState = state;
            return _log.Records.AppendHardState(State, state, lazy);
        }

        ThrowIfNotContiguous(entries);
        ThrowIfDamaged(entries);
        long sequence = 0;
        for (int done = 0; done < entries.Count; )
        {
            int count = 0;
            int payload = 0;
            do
            {
                payload += RecordBody.EntryHeaderBytes + entries[done + count].Data.Length;
                count++;
            } while (done + count < entries.Count && payload + entries[done + count].Data.Length <= RecordPayloadBytes);

            // The hard state goes into the first record: if a crash separates the records of one append, a prefix of the entries
            // remains, under the right term. Recovery limits a commit index that is ahead of the entries.
            sequence = _log.Records.AppendEntries(State, entries, done, count, payload, done == 0 ? hard : null, out EntryLocation place);
            Add(entries, done, count, place);
            done += count;
        }

        HardState = hard ?? HardState;
        TrimCache();
        return sequence;
    }

    /// <summary>Removes the entries up to and including <paramref name="upTo"/>. Does nothing if they are compacted already.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The log ends before <paramref name="upTo"/>.</exception>
    public void Compact(ulong upTo)
    {
        if (upTo <= Compacted.Index)
        {
            return;
        }

        var position = new LogPosition(upTo, Term(upTo));
        uint firstLive = upTo < LastIndex ? _index[upTo + 1].Segment : GroupState.None;
        _log.Records.AppendPosition(State, LogRecordType.Compact, position, LastIndex, firstLive);
        Compacted = position;
        DropThrough(upTo);
    }

    /// <summary>
    /// Empties the log, which continues after <paramref name="position"/>; a snapshot covers everything before. Returns the
    /// sequence number to wait for.
    /// </summary>
    public long Reset(LogPosition position)
    {
        long sequence = _log.Records.AppendPosition(State, LogRecordType.Reset, position, position.Index, GroupState.None);
        Clear(position);
        return sequence;
    }

    /// <summary>Releases the cache of a removed group.</summary>
    internal void ReleaseCache() => Clear(default);

    private void Clear(LogPosition position)
    {
        Compacted = position;
        _index.Reset(position.Index + 1);
        _cachedFrom = position.Index + 1;
        _log.AddCachedBytes(-_cachedBytes);
        _cachedBytes = 0;
        Publish(0, 0);
    }

    private void Add(IReadOnlyList<Entry> entries, int from, int count, EntryLocation place)
    {
        RemoveFrom(entries[from].Index);
        long bytes = 0;
        uint offset = (uint)place.Offset;
        for (int i = from; i < from + count; i++)
        {
            Entry entry = entries[i];
            _index.Add(
                new EntrySlot
                {
                    Cached = entry,
                    Term = entry.Term,
                    Segment = place.Segment,
                    Offset = offset,
                    Length = entry.Data.Length,
                }
            );
            offset += (uint)(RecordBody.EntryHeaderBytes + entry.Data.Length);
            bytes += RecordBody.EntryHeaderBytes + entry.Data.Length;
        }

        _cachedBytes += bytes;
        _log.AddCachedBytes(bytes);
        Publish(_bytes + bytes, _index.Count);
    }

    private void RemoveFrom(ulong index)
    {
        long bytes = 0;
        long cached = 0;
        while (_index.Count > 0 && _index.Last >= index)
        {
            ref EntrySlot slot = ref _index[_index.Last];
            int size = RecordBody.EntryHeaderBytes + slot.Length;
            bytes += size;
            cached += slot.Cached is null ? 0 : size;
            _index.RemoveLast();
        }

        _cachedFrom = Math.Min(_cachedFrom, _index.Last + 1);
        SubtractCachedBytes(cached);
        Publish(_bytes - bytes, _index.Count);
    }

    private void DropThrough(ulong index)
    {
        long bytes = 0;
        long cached = 0;
        while (_index.Count > 0 && _index.First <= index)
        {
            ref EntrySlot slot = ref _index[_index.First];
            int size = RecordBody.EntryHeaderBytes + slot.Length;
            bytes += size;
            cached += slot.Cached is null ? 0 : size;
            _index.RemoveFirst();
        }

        _cachedFrom = Math.Max(_cachedFrom, _index.First);
        SubtractCachedBytes(cached);
        Publish(_bytes - bytes, _index.Count);
    }

    /// <summary>
    /// Drops the oldest cached payloads while the node's cache exceeds its limit and this group its share. Payloads that are not
    /// written yet stay, since they could not be read back. Entries are not dropped earlier: if few objects survive, .NET shrinks
    /// its youngest generation and collects more often.
    /// </summary>
    private void TrimCache()
    {
        long limit = _log.CacheShare;
        long written = _log.WrittenOffset;
        long cached = 0;
        while (_log.CacheOverLimit && _cachedBytes - cached > limit && _cachedFrom <= _index.Last)
        {
            ref EntrySlot slot = ref _index[_cachedFrom];
            if (slot.PackedOffset >= written)
            {
                break;
            }

            slot.Cached = null;
            _cachedFrom++;
            int size = RecordBody.EntryHeaderBytes + slot.Length;
            cached += size;
            _log.AddCachedBytes(-size);
        }

        _cachedBytes -= cached;
    }

    private void SubtractCachedBytes(long bytes)
    {
        _cachedBytes -= bytes;
        _log.AddCachedBytes(-bytes);
    }

    private void Publish(long bytes, int count)
    {
        Volatile.Write(ref _bytes, bytes);
        Volatile.Write(ref _count, count);
    }

    private void ThrowIfNotContiguous(IReadOnlyList<Entry> entries)
    {
        ulong next = entries[0].Index;
        if (next <= Compacted.Index || next > LastIndex + 1)
        {
            throw new ArgumentException(
                $"Group {Id}: entry {next} cannot be appended to a log that is compacted up to {Compacted.Index} and ends at {LastIndex}.",
                nameof(entries)
            );
        }

        EntryCheck.ThrowIfInvalid(Id, entries);
    }

    private void ThrowIfOutside(ulong index, ulong from, ulong to, string name)
    {
        if (index < from || index > to)
        {
            throw new ArgumentOutOfRangeException(name, index, $"Group {Id}: its log holds entries {FirstIndex} to {LastIndex}.");
        }
    }
}
