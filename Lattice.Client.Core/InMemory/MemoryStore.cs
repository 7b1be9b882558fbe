using Lattice.Client.Core.Commits;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Client.Core.InMemory;

/// <summary>The records and leases of an <see cref="InMemoryLatticeClient"/>. Not thread-safe.</summary>
internal sealed class MemoryStore(MemoryHistory history)
{
    private readonly SortedDictionary<ReadOnlyMemory<byte>, (LatticeRecord Record, ulong Lease)> _records = new(KeyComparer.Instance);
    private readonly Dictionary<ulong, LeaseInfo> _leases = [];
    private DateTimeOffset _now;
    private ulong _revision;
    private ulong _lastLease;

    /// <summary>No record or lease expires before this time.</summary>
    public DateTimeOffset NextExpiry { get; private set; } = DateTimeOffset.MaxValue;

    public void AdvanceTo(DateTimeOffset now)
    {
        _now = now > _now ? now : _now;
        if (_now < NextExpiry)
        {
            return;
        }

        foreach (ScannedRecord expired in Scan(KeyRange.All).Where(r => r.Record.ExpiresAt <= _now).OrderBy(r => r.Record.ExpiresAt))
        {
            _revision++;
            Write(ChangeKind.Expired, expired.Key, null);
        }

        _leases.Values.Where(lease => lease.ExpiresAt <= _now).ToList().ForEach(lease => Revoke(lease.Id));
        IEnumerable<DateTimeOffset?> ends =
        [
            .. _records.Values.Select(r => r.Record.ExpiresAt),
            .. _leases.Values.Select(l => l.ExpiresAt),
        ];
        NextExpiry = ends.Min() ?? DateTimeOffset.MaxValue;
    }

    public List<ScannedRecord> Scan(KeyRange range) =>
        [.. _records.Where(r => range.Contains(r.Key.Span)).Select(r => new ScannedRecord(r.Key, r.Value.Record))];

    public CommandResult Execute(Command command)
    {
        MemoryRules.Check(command);
        if (command.Operations.FirstOrDefault(o => o.Lease != 0 && !_leases.ContainsKey(o.Lease)).Lease is not 0 and var ended)
        {
            throw new LatticeLeaseExpiredException(ended);
        }

        bool[] held = [.. command.Conditions.Select(Holds)];
        if (held.Contains(false))
        {
            return new(CommandStatus.ConditionFailed, _revision, [.. command.Conditions.Select(c => Find(c.Key))], held, default, "");
        }

        // An increment may be rejected, so all values are computed before the first write.
        byte[][] values = [.. command.Operations.Select(o => o.Kind == OperationKind.Increment ? Add(o) : o.Value.ToArray())];
        LatticeRecord?[] before = [.. command.Operations.Select(o => ResultOf(o, command))];
        _revision += command.Operations.Any(Changes) ? 1UL : 0;
        for (int i = 0; i < values.Length; i++)
        {
            Apply(command.Operations[i], values[i]);
        }

        return new(CommandStatus.Done, _revision, before, [], default, "");
    }

    public LeaseInfo? FindLease(ulong lease) => _leases.GetValueOrDefault(lease);

    public ulong Grant(TimeSpan timeToLive)
    {
        SetLease(++_lastLease, timeToLive);
        return _lastLease;
    }

    public bool Renew(ulong lease, TimeSpan timeToLive)
    {
        bool exists = _leases.ContainsKey(lease);
        if (exists)
        {
            SetLease(lease, timeToLive);
        }

        return exists;
    }

    public bool Revoke(ulong lease)
    {
        bool existed = _leases.Remove(lease);
        if (existed)
        {
            _revision++;
            _records.Where(r => r.Value.Lease == lease).ToList().ForEach(r => Write(ChangeKind.Delete, r.Key, null));
        }

        return existed;
    }

    private void SetLease(ulong lease, TimeSpan timeToLive) =>
        _leases[lease] = new LeaseInfo(lease, timeToLive, Schedule((ulong)timeToLive.TotalMilliseconds)!.Value);

    private LatticeRecord? Find(ReadOnlyMemory<byte> key) => _records.GetValueOrDefault(key).Record;

    private bool Holds(Condition condition) =>
        condition.Kind switch
        {
            ConditionKind.Absent => Find(condition.Key) is null,
            ConditionKind.Exists => Find(condition.Key) is not null,
            ConditionKind.RevisionEquals => Find(condition.Key)?.Revision == condition.Revision,
            _ => Expected.Value(condition.Value).IsMetBy(Find(condition.Key)),
        };

    private bool Changes(Operation operation) =>
        operation.Kind is OperationKind.Put or OperationKind.Increment
        || (operation.Kind == OperationKind.Delete && Find(operation.Key) is not null);

    private LatticeRecord? ResultOf(Operation operation, Command command)
    {
        LatticeRecord? record = Find(operation.Key);
        bool isRead = command.Operations.Any(o =>
            o.Kind is OperationKind.Get or OperationKind.Increment && o.Key.Span.SequenceEqual(operation.Key.Span)
        );
        return isRead || record is null ? record : record with { Value = default };
    }

    private byte[] Add(Operation increment)
    {
        bool isNumber = CounterValue.TryParse(Find(increment.Key) is { } counter ? counter.Value.Span : "0"u8, out long number);
        Int128 sum = (Int128)number + increment.Delta;
        return isNumber && sum >= long.MinValue && sum <= long.MaxValue
            ? CounterValue.Encode((long)sum)
            : throw new LatticeRequestException(RefusalReason.NotACounter, "The value or the sum is no 64-bit integer. Nothing was done.");
    }

    private void Apply(Operation operation, byte[] value)
    {
        byte[] key = operation.Key.ToArray();
        switch (operation.Kind, Find(key))
        {
            case (OperationKind.Increment, { } counter):
                Write(ChangeKind.Put, key, new LatticeRecord(value, _revision, counter.ExpiresAt));
                break;
            case (OperationKind.Put or OperationKind.Increment, _):
                Write(ChangeKind.Put, key, new LatticeRecord(value, _revision, Schedule(operation.TimeToLiveMs)), operation.Lease);
                break;
            case (OperationKind.Delete, not null):
                Write(ChangeKind.Delete, key, null);
                break;
            case (OperationKind.Expire, { } record):
                _records[key] = (record with { ExpiresAt = Schedule(operation.TimeToLiveMs) }, _records[key].Lease);
                break;
        }
    }

    private void Write(ChangeKind kind, ReadOnlyMemory<byte> key, LatticeRecord? record, ulong lease = 0)
    {
        LatticeRecord? previous = Find(key);
        history.Add(
            new Change(kind, key, _revision)
            {
                Record = record,
                Previous = previous,
                PreviousRevision = previous?.Revision ?? 0,
            }
        );
        if (record is null)
        {
            _records.Remove(key);
        }
        else
        {
            _records[key] = (record, lease);
        }
    }

    /// <summary>Returns the end of a time to live, and makes sure that watches wake up then.</summary>
    private DateTimeOffset? Schedule(ulong timeToLiveMs)
    {
        DateTimeOffset? end = timeToLiveMs == 0 ? null : _now + TimeSpan.FromMilliseconds((long)timeToLiveMs);
        if (end < NextExpiry)
        {
            NextExpiry = end.Value;
            history.WakeReaders();
        }

        return end;
    }
}
