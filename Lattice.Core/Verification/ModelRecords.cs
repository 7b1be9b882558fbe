using System.Runtime.InteropServices;
using Lattice.Core.Commands;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Verification;

/// <summary>
/// The records of the reference model. It reads stored records or their heads, never the cache of records, and each record once. Records
/// that it has read or changed shadow the stored ones until <see cref="Committed"/>.
/// </summary>
internal sealed class ModelRecords
{
    private readonly uint _group;
    private readonly StateLimits _limits;
    private readonly RecordStore _store;
    private readonly Dictionary<byte[], ModelRecord?> _known = new(ByteKeyComparer.Instance);
    private readonly Dictionary<byte[], ModelRecord?>.AlternateLookup<ReadOnlySpan<byte>> _knownBySpan;
    private readonly List<ModelEffect> _effects = [];

    // Buffer for the content of a new record's hash; reused.
    private byte[] _content = new byte[1024];
    private ulong _earliestExpiryMs;

    public ModelRecords(uint group, StateLimits limits, RecordStore store, ulong expiryFloorMs)
    {
        (_group, _limits, _store, _earliestExpiryMs) = (group, limits, store, expiryFloorMs);
        _knownBySpan = _known.GetAlternateLookup<ReadOnlySpan<byte>>();
        using IStateCursor intents = store.Cursor(SystemKeys.Start(SystemKind.Intent), SystemKeys.Start(SystemKind.Intent + 1));
        while (intents.Next())
        {
            Intents += SystemKeys.KindOf(intents.Key[StateKeys.PrefixSize..]) == SystemKind.Intent ? 1 : 0;
        }
    }

    /// <summary>Number of intents.</summary>
    public int Intents { get; private set; }

    /// <summary>Effects since <see cref="Begin"/>, in order.</summary>
    public IReadOnlyList<ModelEffect> Effects => _effects;

    /// <summary>Change of the sum of the records' hashes since <see cref="Begin"/>.</summary>
    public UInt128 DigestDifference { get; private set; }

    /// <summary>Begins an entry.</summary>
    public void Begin()
    {
        _effects.Clear();
        DigestDifference = default;
    }

    /// <summary>The effects of the executed entries have been written to the state.</summary>
    public void Committed() => _known.Clear();

    public void Put(ReadOnlyMemory<byte> key, ulong revision, ulong expiryMs, ReadOnlyMemory<byte> value)
    {
        Change(key, NewRecord(key.Span, revision, expiryMs, value));
        _earliestExpiryMs = expiryMs == 0 ? _earliestExpiryMs : Math.Min(_earliestExpiryMs, expiryMs);
    }

    public void Remove(ReadOnlyMemory<byte> key) => Change(key, null);

    /// <summary>The current record of a key. The reference is valid until the next lookup.</summary>
    public ref ModelRecord? Find(ReadOnlySpan<byte> key)
    {
        ref ModelRecord? record = ref CollectionsMarshal.GetValueRefOrAddDefault(_knownBySpan, key, out bool isKnown);
        if (!isKnown && _store.ReadStoredToWrite(key) is { Exists: true } stored)
        {
            record = FromRow(stored.Row, stored.ValueLength);
        }

        return ref record;
    }

    public ModelRecord? IntentOf(ReadOnlySpan<byte> key) => SystemKeys.CanBeLocked(key) ? Find(SystemKeys.Intent(key)) : null;

    /// <summary>Completes a record of which only the head was read.</summary>
    public ModelRecord? Whole(ReadOnlySpan<byte> key, ModelRecord? record) =>
        record is null || record.Value.Length == record.ValueLength
            ? record
            : record with
            {
                Value = _store.Complete(key, record.Hash).AsMemory(32),
            };

    /// <summary>Removes expired records that are not locked, the earliest first and then by key, up to the limit of one entry.</summary>
    public void RemoveExpired(ulong clockMs)
    {
        if (clockMs < _earliestExpiryMs)
        {
            return;
        }

        // Uncommitted entries may have changed stored records. For those keys, the model's records are current.
        var candidates = new List<(ulong ExpiryMs, byte[] Key)>();
        ulong next = ulong.MaxValue;
        using (var cursor = new ExpiryCursor(_store, _earliestExpiryMs, clockMs))
        {
            while (cursor.Next())
            {
                ulong expiry = StateKeys.ReadExpiry(cursor.Key, out ReadOnlySpan<byte> key);
                if (expiry > clockMs || candidates.Count > _limits.MaxExpiriesPerEntry + Intents)
                {
                    next = expiry;
                    break;
                }

                if (!_knownBySpan.ContainsKey(key))
                {
                    candidates.Add((expiry, key.ToArray()));
                }
            }
        }

        foreach ((byte[] key, ModelRecord? record) in _known)
        {
            if (record is { ExpiryMs: > 0 })
            {
                candidates.Add((record.ExpiryMs, key));
            }
        }

        candidates.Sort((a, b) => a.ExpiryMs != b.ExpiryMs ? a.ExpiryMs.CompareTo(b.ExpiryMs) : a.Key.AsSpan().SequenceCompareTo(b.Key));
        int removed = 0;
        foreach ((ulong expiry, byte[] key) in candidates)
        {
            if (Find(key)?.ExpiryMs != expiry)
            {
                continue;
            }

            if (expiry > clockMs || removed == _limits.MaxExpiriesPerEntry)
            {
                next = Math.Min(next, expiry);
                break;
            }

            if (Intents != 0 && IntentOf(key) is not null)
            {
                next = Math.Min(next, expiry);
                continue;
            }

            Change(key, null);
            removed++;
        }

        _earliestExpiryMs = next;
    }

    private void Change(ReadOnlyMemory<byte> key, ModelRecord? after)
    {
        ref ModelRecord? record = ref Find(key.Span);
        _effects.Add(new ModelEffect(key, record, after));
        DigestDifference += (after?.Hash ?? 0) - (record?.Hash ?? 0);
        if (SystemKeys.KindOf(key.Span) == SystemKind.Intent)
        {
            Intents += (after is null ? 0 : 1) - (record is null ? 0 : 1);
        }

        record = after;
    }

    private ModelRecord NewRecord(ReadOnlySpan<byte> key, ulong writtenAt, ulong expiryMs, ReadOnlyMemory<byte> value)
    {
        int length = 8 + 8 + value.Length;
        if (length > _content.Length)
        {
            _content = new byte[Math.Max(length, 2 * _content.Length)];
        }

        BitConverter.TryWriteBytes(_content.AsSpan(0, 8), writtenAt);
        BitConverter.TryWriteBytes(_content.AsSpan(8, 8), expiryMs);
        value.Span.CopyTo(_content.AsSpan(16));
        return new ModelRecord(
            writtenAt,
            expiryMs,
            value,
            value.Length,
            RowHash.Of(_group, RowKind.Record, key, _content.AsSpan(0, length))
        );
    }

    private static ModelRecord FromRow(ReadOnlyMemory<byte> row, int valueLength)
    {
        ReadOnlySpan<byte> header = row.Span[..32];
        ulong low = BitConverter.ToUInt64(header);
        ulong high = BitConverter.ToUInt64(header[8..]);
        return new ModelRecord(
            BitConverter.ToUInt64(header[16..]),
            BitConverter.ToUInt64(header[24..]),
            row[32..],
            valueLength,
            new UInt128(high, low)
        );
    }
}
