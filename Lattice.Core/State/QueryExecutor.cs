using Lattice.Core.Commands;
using Lattice.Core.Storage;
using Lattice.Grains.Requests;
using Lattice.Protocol;
using Lattice.Protocol.Requests;

namespace Lattice.Core.State;

/// <summary>Answers query batches from the committed state. A batch sees one state.</summary>
internal sealed class QueryExecutor(StateLimits limits, SlotOwnership slots)
{
    // The shortest query: a get of an empty key.
    private const int ShortestQuery = 1 + 2;

    // The group's loop waits while a request is answered, so all scans of a request together may read this many pages. Further
    // scans get an empty page, and the client requests them again.
    private const int PagesPerRequest = 2;

    // Cost of finding the start of a scan, in bytes.
    private const int CostOfScan = 1024;

    // A page without values is cheap only if the values are small.
    private const int MaxScannedForSmallPage = 128 << 10;

    // Number of gets between two checks of the time slice.
    private const uint GetsPerLook = 16;

    // The last millisecond of the year 9999. Clients of earlier versions cannot decode a later one and fail to read the whole
    // batch.
    private const ulong LatestExpiryMs = 253_402_300_799_999;

    private readonly CommandRules _rules = new(limits, slots);
    private WireWriter _result = new(1024);
    private LockedKeys _locked = new();

    // Whether the client knows the slots of the group.
    private bool _isChecked;

    // Bytes scanned by the current batch. Expired records and values left out of the answer count too, since every record is
    // verified.
    private long _scanned;

    // The page of the current scan while it is incomplete.
    private PageProgress? _page;

    // The gets of the current batch whose keys are locked.
    private LockedGets? _lockedGets;

    /// <summary>The page for whose locks the last batch was rejected; null if it was not.</summary>
    public LockedPage? LockedPage { get; private set; }

    private ulong AppliedIndex => new WireReader(_result.Written[1..]).U64();

    /// <summary>Answers a batch, or as much of it as the time slice allows.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="store">The records.</param>
    /// <param name="locked">The keys that cannot be read now.</param>
    /// <param name="meta">Metadata of the state.</param>
    /// <param name="slice">Limits the time; null for no limit.</param>
    /// <param name="suspended">The query to resume if the answer is incomplete.</param>
    /// <returns>The answer; null if it is incomplete.</returns>
    public byte[]? Execute(
        ReadOnlyMemory<byte> batch,
        RecordStore store,
        LockedKeys locked,
        GroupMeta meta,
        TimeSlice? slice,
        out SuspendedQuery? suspended
    )
    {
        suspended = null;
        _result.Clear();
        (_scanned, _isChecked, _locked, _page) = (0, false, locked, null);
        (_lockedGets, LockedPage) = (null, null);
        _result.U8(QueryBatch.Version);
        _result.U64(meta.Applied.Index);
        var reader = new WireReader(batch.Span);
        byte version = reader.U8();
        uint count = reader.U32();
        if (version != QueryBatch.Version || count > (uint)reader.Remaining / ShortestQuery)
        {
            return Refuse(Malformed());
        }

        _result.U32(count);
        uint answered = 0;
        if (Answer(ref reader, batch.Span, count, ref answered, store, meta.ClockMs, slice) is { } whole)
        {
            return whole;
        }

        IStateSnapshot snapshot = store.Engine.Snapshot();
        suspended = new SuspendedQuery(batch, store.AsOf(snapshot), snapshot, meta)
        {
            Slots = slots.Table,
            Locked = locked.Copy(),
            Result = _result,
            Count = count,
            Answered = answered,
            Position = reader.Position,
            Scanned = _scanned,
            Page = _page,
            LockedGets = _lockedGets,
        };
        _result = new WireWriter(1024);
        return null;
    }

    /// <summary>Continues a suspended query; returns null if the answer is still incomplete.</summary>
    public byte[]? Resume(SuspendedQuery query, TimeSlice slice)
    {
        WireWriter own = _result;
        SlotTable? current = slots.Table;
        (_result, _scanned, _isChecked, slots.Table, _locked) = (query.Result, query.Scanned, true, query.Slots, query.Locked);
        (_page, _lockedGets, LockedPage) = (query.Page, query.LockedGets, null);
        try
        {
            ReadOnlySpan<byte> batch = query.Batch.Span;
            var reader = new WireReader(batch);
            reader.Raw(query.Position);
            uint answered = query.Answered;
            byte[]? whole = Answer(ref reader, batch, query.Count, ref answered, query.Store, query.Meta.ClockMs, slice);
            (query.Answered, query.Position, query.Scanned, query.Page) = (answered, reader.Position, _scanned, _page);
            query.LockedGets = _lockedGets;
            return whole;
        }
        finally
        {
            (_result, slots.Table) = (own, current);
        }
    }

    private byte[]? Answer(
        ref WireReader reader,
        ReadOnlySpan<byte> batch,
        uint count,
        ref uint answered,
        RecordStore store,
        ulong clockMs,
        TimeSlice? slice
    )
    {
        while (answered < count)
        {
            WireReader atQuery = reader;
            var kind = (QueryKind)reader.U8();
            (RefusalReason Code, string Message) refusal = kind switch
            {
                QueryKind.Get => Get(ref reader, batch, answered, store, clockMs),
                QueryKind.Scan => Scan(ref reader, batch, store, clockMs),
                QueryKind.CheckSlots => CheckSlots(ref reader),
                _ => Malformed(),
            };
            if (refusal.Code != RefusalReason.None)
            {
                return Refuse(refusal);
            }

            if (_page is null)
            {
                answered++;
            }
            else
            {
                reader = atQuery;
            }

            if (_result.Length > limits.MaxResultBytes + limits.MaxScanBytes)
            {
                return Refuse(
                    (
                        RefusalReason.TransactionTooLarge,
                        $"The answers to the first {answered} of {count} queries have {_result.Length} bytes; the "
                            + $"limit is {limits.MaxResultBytes} bytes. Request less at a time."
                    )
                );
            }

            if (answered < count && (kind == QueryKind.Scan || answered % GetsPerLook == 0) && slice is { IsSpent: true })
            {
                return null;
            }
        }

        if (!reader.AtEnd)
        {
            return Refuse(Malformed());
        }

        return _lockedGets is { } gets
            ? PartlyLockedGets.Encode(AppliedIndex, gets.Message, gets.Numbers, _result.Written)
            : _result.ToArray();
    }

    private static (RefusalReason Code, string Message) Malformed() =>
        (RefusalReason.Malformed, "The query batch is malformed. Check whether the client is newer than the cluster.");

    private (RefusalReason Code, string Message) Get(
        ref WireReader reader,
        ReadOnlySpan<byte> batch,
        uint number,
        RecordStore store,
        ulong clockMs
    )
    {
        Range range = reader.Bytes16();
        if (reader.Failed)
        {
            return Malformed();
        }

        ReadOnlySpan<byte> key = batch[range];
        (RefusalReason Code, string Message) refusal = _rules.CheckKey(key);
        if (refusal.Code == RefusalReason.None && _locked.Contains(key))
        {
            (_lockedGets ??= new LockedGets(_locked.MessageOf(key), [])).Numbers.Add(number);
            WriteResult.WriteRecord(_result, default, withValue: false);
        }
        else if (refusal.Code == RefusalReason.None)
        {
            StateRecord record = store.Read(key, alwaysCache: false).VisibleAt(clockMs);
            WriteResult.WriteRecord(_result, record, withValue: true, LatestExpiryMs);
        }

        return refusal;
    }

    private (RefusalReason Code, string Message) CheckSlots(ref WireReader reader)
    {
        ulong expected = reader.U64();
        _isChecked = expected == slots.Owned.Hash;
        return reader.Failed ? Malformed()
            : _isChecked ? default
            : SlotsChanged();
    }

    private static (RefusalReason Code, string Message) SlotsChanged() =>
        (RefusalReason.WrongGroup, "The slots of this group have changed. Fetch the cluster layout again.");

    private (RefusalReason Code, string Message) Scan(ref WireReader reader, ReadOnlySpan<byte> batch, RecordStore store, ulong clockMs)
    {
        Range first = reader.Bytes16();
        Range last = reader.Bytes16();
        uint limit = Limited(reader.U32(), limits.MaxScanRecords);
        uint bytes = Limited(reader.U32(), limits.MaxScanBytes);
        bool keysOnly = reader.U8() != 0;
        if (reader.Failed)
        {
            return Malformed();
        }

        ReadOnlySpan<byte> from = batch[first];
        ReadOnlySpan<byte> to = batch[last];
        (RefusalReason Code, string Message) refusal = _rules.CheckRange(from, to);
        if (refusal.Code != RefusalReason.None)
        {
            return refusal;
        }

        if (slots.HasChanged && !_isChecked)
        {
            // The client may not know the other groups that have the rest of the records.
            return SlotsChanged();
        }

        if (_page is null && _scanned > PagesPerRequest * limits.MaxScannedBytes)
        {
            // The shortest key stands for the beginning, since an empty key would mark this as the last page.
            _result.U32(0);
            _result.Bytes16(from.IsEmpty ? "\0"u8 : from);
        }
        else
        {
            return ReadPage(store, from, to, new PageLimits(limit, bytes, keysOnly, clockMs));
        }

        return refusal;
    }

    /// <summary>
    /// A page ends before a locked key, so that the earlier records need not wait. It waits as a whole if there are none, or if its records
    /// have one tag, because these change together.
    /// </summary>
    private (RefusalReason Code, string Message) ReadPage(
        RecordStore store,
        ReadOnlySpan<byte> from,
        ReadOnlySpan<byte> to,
        PageLimits page
    )
    {
        byte[]? locked = _locked.FirstIn(from, to, slots);
        bool endsAtLock = locked is not null && !from.SequenceEqual(locked) && SlotHash.OfRange(from, to) is null;
        byte[]? next = WritePage(store, from, endsAtLock ? locked : to, page);
        if (_page is not null)
        {
            return default;
        }

        if (locked is not null && !endsAtLock && (next is null || locked.AsSpan().SequenceCompareTo(next) < 0))
        {
            LockedPage = new LockedPage(from.ToArray(), next ?? to.ToArray());
            return (RefusalReason.Busy, _locked.MessageOf(locked));
        }

        _result.Bytes16(next ?? locked);
        return default;
    }

    private readonly record struct PageLimits(uint Records, uint Bytes, bool KeysOnly, ulong ClockMs);

    private static uint Limited(uint asked, int most) => asked == 0 ? (uint)most : Math.Min(asked, (uint)most);

    /// <summary>
    /// Writes the records of a page. Returns the first key of the next one; null if the range has no more. If it leaves <see cref="_page"/>
    /// set, it has to be called again on the same state.
    /// </summary>
    private byte[]? WritePage(RecordStore store, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, PageLimits page)
    {
        PageProgress done = _page ?? BeginPage();
        ReadOnlySpan<byte> start = done.ContinuesAt is { } reached ? reached : from;
        _page = null;
        byte[]? next = null;
        ReadOnlySpan<byte> first = store.Empty.Skip(start);
        if (to.IsEmpty || first.SequenceCompareTo(to) < 0)
        {
            using IStateCursor cursor = store.PageCursor(first, to, page.KeysOnly);
            bool hasRow = cursor.Next();
            store.Empty.Add(start, hasRow ? cursor.Key[StateKeys.PrefixSize..] : to);
            for (; hasRow; hasRow = cursor.Next())
            {
                ReadOnlySpan<byte> key = cursor.Key[StateKeys.PrefixSize..];
                if (SystemKeys.IsSystem(key) && !SystemKeys.IsSystem(from))
                {
                    next = SystemKeys.End;
                    break;
                }

                if (cursor.HasGivenUp && SlotHash.OfRange(from, to) is not null)
                {
                    // Callers rely on a page of records with one tag to show one moment, so deleted records must not shorten it.
                    done.ContinuesAt = key.ToArray();
                    _page = done;
                    break;
                }

                if (cursor.HasGivenUp || _scanned - done.ScannedBefore > limits.MaxScannedBytes)
                {
                    _scanned = Math.Max(_scanned, done.ScannedBefore + limits.MaxScannedBytes);
                    next = key.ToArray();
                    break;
                }

                var record = new RowView(store.RowAt(cursor, page.KeysOnly));
                _scanned += StateLimits.CostOfScannedRecord + cursor.Value.Length;
                if (StateRecord.IsExpired(record.ExpiryMs, page.ClockMs) || IsHidden(key))
                {
                    continue;
                }

                ReadOnlySpan<byte> value = page.KeysOnly ? default : record.Value;
                done.Bytes += key.Length + value.Length;
                if (done.Records == page.Records || (done.Records > 0 && done.Bytes > page.Bytes) || IsNoLongerSmall(page, done))
                {
                    next = key.ToArray();
                    break;
                }

                _result.Bytes16(key);
                _result.U8(1);
                _result.U64(record.Revision);
                _result.U64(Math.Min(record.ExpiryMs, LatestExpiryMs));
                _result.Bytes32(value);
                done.Records++;
            }
        }

        _result.PatchU32(done.CountAt, done.Records);
        return next;
    }

    /// <summary>Whether a page that is tried as a small one (<see cref="PageQuery"/>) has turned out to be large.</summary>
    private bool IsNoLongerSmall(PageLimits page, PageProgress done)
    {
        bool isTriedAsSmall = page.Bytes == PageQuery.SmallBytes && page.Bytes < limits.MaxScanBytes;
        return isTriedAsSmall && (done.Bytes > page.Bytes || _scanned > MaxScannedForSmallPage);
    }

    private PageProgress BeginPage()
    {
        _scanned += CostOfScan;
        var page = new PageProgress(_result.Length, _scanned);
        _result.U32(0);
        return page;
    }

    /// <summary>Whether scans skip a stored record: etcd's journal, the slot table, and records of other groups' slots.</summary>
    private bool IsHidden(ReadOnlySpan<byte> key) =>
        SystemKeys.IsOfEtcd(key)
        || (slots.Table is { } table && (key.IsEmpty || (table.HasForeignRecords && !table.Owned.Contains(SlotHash.SlotOf(key)))));

    private byte[] Refuse((RefusalReason Code, string Message) refusal) =>
        QueryBatch.EncodeRefusal(AppliedIndex, refusal.Code, refusal.Message);
}
