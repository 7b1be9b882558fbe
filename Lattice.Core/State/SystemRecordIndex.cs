using System.Buffers.Binary;
using Lattice.Core.Commands;
using Lattice.Core.Storage;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.State;

/// <summary>Indexes of the committed system records, in memory. Used by the group's loop.</summary>
internal sealed class SystemRecordIndex(RecordStore store)
{
    private readonly SortedSet<UInt128> _committed = [];
    private volatile bool _hasTransactions;

    public LockedKeys Locked { get; } = new();

    public ChangeHistory History { get; } = new(store);

    public LeaseIndex Leases { get; } = new();

    /// <summary>Whether there are intents, or records of committed transactions. Any thread.</summary>
    public bool HasTransactions => _hasTransactions;

    /// <inheritdoc cref="LeaseIndex.HasEnded"/>
    public bool HasEndedLeases => Leases.HasEnded;

    /// <summary>The history in which the group answers no client; 0: none.</summary>
    public ulong PausedHistory { get; private set; }

    /// <summary>Reads all system records of a state.</summary>
    public static SystemRecordIndex Load(RecordStore store)
    {
        var index = new SystemRecordIndex(store);
        using IStateCursor cursor = store.Cursor(SystemKeys.Prefix, SystemKeys.End);
        while (cursor.Next())
        {
            ReadOnlySpan<byte> key = cursor.Key[StateKeys.PrefixSize..];
            store.Check(key, cursor.Value);
            index.AddStored(key, cursor.Value);
        }

        return index;
    }

    /// <summary>Adds the verified row of a record, if it is a system record. Rows have to come in the order of their keys.</summary>
    public void AddStored(ReadOnlySpan<byte> key, ReadOnlySpan<byte> row)
    {
        if (SystemKeys.IsSystem(key))
        {
            Add(key, default, new StateRecord(row.ToArray()));
        }
    }

    /// <summary>Follows committed entries.</summary>
    public void Add(IReadOnlyList<Effect> effects, ulong clockMs)
    {
        Leases.Advance(clockMs);
        for (int i = 0; i < effects.Count; i++)
        {
            Effect effect = effects[i];
            if (SystemKeys.IsSystem(effect.Key.Span))
            {
                Add(effect.Key.Span, effect.Before, effect.After);
            }
        }
    }

    /// <summary>The unfinished transactions in the group's slots, with their locked keys.</summary>
    public SortedDictionary<UInt128, List<ReadOnlyMemory<byte>>> Transactions(SlotOwnership slots)
    {
        var found = new SortedDictionary<UInt128, List<ReadOnlyMemory<byte>>>();
        foreach (UInt128 id in _committed.Where(id => slots.Owns(SlotHash.SlotOf(SystemKeys.Transaction(id)))))
        {
            found[id] = [];
        }

        foreach ((byte[] key, UInt128 id) in Locked.Transactions.Where(locked => slots.Owns(SlotHash.SlotOf(locked.Key))))
        {
            found.TryAdd(id, []);
            found[id].Add(key);
        }

        return found;
    }

    /// <summary>The ended leases with attachments in the group's slots, the latest end first.</summary>
    public IEnumerable<ulong> EndedLeases(SlotOwnership slots) =>
        Leases.Ended.Where(id => slots.Owns(SlotHash.SlotOf(SystemKeys.Lease(id))));

    /// <summary>The attachments of a lease that has ended. In slots that the group does not own, a lease may only seem so.</summary>
    public IEnumerable<KeyRevision> AttachmentsOfEnded(ulong lease, SlotOwnership slots)
    {
        byte[] prefix = SystemKeys.Attachment(lease, default);
        if (!Leases.IsEnded(lease) || !slots.Owns(SlotHash.SlotOf(prefix)))
        {
            yield break;
        }

        using IStateCursor cursor = store.Cursor(prefix, SystemKeys.After(prefix));
        while (cursor.Next())
        {
            byte[] key = cursor.Key[StateKeys.PrefixSize..].ToArray();
            store.Check(key, cursor.Value);
            yield return new KeyRevision(key, new RowView(cursor.Value).Revision);
        }
    }

    private void Add(ReadOnlySpan<byte> key, StateRecord before, StateRecord after)
    {
        switch (SystemKeys.KindOf(key))
        {
            case SystemKind.Intent when after.Exists:
                Locked.Lock(SystemKeys.LockedKey(key).ToArray(), Intent.TransactionOf(after.ValueStart));
                break;
            case SystemKind.Intent:
                Locked.Unlock(SystemKeys.LockedKey(key).ToArray());
                break;
            case SystemKind.Transaction when after is { Exists: true, ExpiryMs: 0 }:
                _committed.Add(SystemKeys.TransactionOf(key));
                break;
            case SystemKind.Transaction:
                _committed.Remove(SystemKeys.TransactionOf(key));
                break;
            case SystemKind.Pause:
                bool hasHistory = after.Exists && after.ValueLength == sizeof(ulong);
                PausedHistory = hasHistory ? BinaryPrimitives.ReadUInt64LittleEndian(after.ValueStart) : 0;
                break;
            case SystemKind.Lease:
                Leases.Written(SystemKeys.LeaseOf(key), after);
                break;
            case SystemKind.Attachment when before.Exists != after.Exists:
                Leases.Attached(SystemKeys.LeaseOf(key), after.Exists ? 1 : -1);
                break;
            case SystemKind.Changes when !key.SequenceEqual(SystemKeys.Changes(after.Exists ? after.Revision : before.Revision)):
                // A client wrote it before the prefix was reserved.
                break;
            case var kind:
                History.Add(kind, before, after);
                break;
        }

        _hasTransactions = Locked.Count + _committed.Count > 0;
    }
}
