using System.Runtime.InteropServices;
using Lattice.Core.Storage;
using Lattice.Protocol.Requests;

namespace Lattice.Core.State;

/// <summary>
/// The records as the entries under execution see them: their own changes on top of the committed state. The engine has none of
/// the changes before the batch of <see cref="WriteTo"/> is written.
/// </summary>
internal sealed class UncommittedRecords
{
    private readonly RecordStore _store;
    private readonly DigestTable _digests;
    private readonly Dictionary<byte[], Change> _changes = new(ByteKeyComparer.Instance);
    private readonly Dictionary<byte[], Change>.AlternateLookup<ReadOnlySpan<byte>> _lookup;
    private readonly List<Effect> _effects = [];

    public UncommittedRecords(RecordStore store, DigestTable digests)
    {
        _store = store;
        _digests = digests;
        _lookup = _changes.GetAlternateLookup<ReadOnlySpan<byte>>();
    }

    private readonly record struct Change(StateRecord Committed, StateRecord Now);

    /// <summary>Number of locked keys. While there is none, commands need not look for intents.</summary>
    public int IntentCount { get; set; }

    /// <summary>All changes, in order.</summary>
    public IReadOnlyList<Effect> Effects => _effects;

    /// <summary>Returns the record of a key, even if it has expired. It may lack its value, or a part of it.</summary>
    public StateRecord Read(ReadOnlySpan<byte> key) => _lookup.TryGetValue(key, out Change change) ? change.Now : _store.ReadToWrite(key);

    /// <summary>Returns the intent that locks a key, if there is one.</summary>
    public StateRecord ReadIntent(ReadOnlySpan<byte> key) =>
        IntentCount > 0 && SystemKeys.CanBeLocked(key) ? Read(SystemKeys.Intent(key)) : default;

    /// <summary>Returns a record from <see cref="Read"/> with its whole value.</summary>
    public StateRecord Whole(ReadOnlySpan<byte> key, StateRecord record) =>
        record.IsWhole ? record : new StateRecord(_store.Complete(key, record.Hash));

    /// <param name="before">The record that <see cref="Read"/> returned last for the key.</param>
    public void Put(byte[] key, StateRecord before, ulong revision, ulong expiryMs, ReadOnlySpan<byte> value) =>
        Write(key, before, new StateRecord(_store.Keys.Group, key, revision, expiryMs, value));

    /// <summary>Removes a record; <paramref name="before"/> is what <see cref="Read"/> returned last for the key.</summary>
    public void Remove(byte[] key, StateRecord before) => Write(key, before, default);

    /// <summary>Writes the changes to a batch: one write for each changed record, and its row in the expiry index.</summary>
    public void WriteTo(StateBatch batch)
    {
        foreach ((byte[] key, Change change) in _changes)
        {
            (StateRecord committed, StateRecord now) = (change.Committed, change.Now);
            bool wasLarge = RecordRows.IsLarge(committed.ValueLength);
            if (now.RawRow is { } row)
            {
                RecordRows.Put(batch, _store.Keys, key, row, wasLarge);
            }
            else if (committed.Exists)
            {
                RecordRows.Delete(batch, _store.Keys, key, wasLarge);
            }

            if (committed.ExpiryMs == now.ExpiryMs)
            {
                continue;
            }

            if (committed.ExpiryMs != 0)
            {
                batch.Delete(_store.Keys.Expiry(committed.ExpiryMs, key));
            }

            if (now.ExpiryMs != 0)
            {
                batch.Put(_store.Keys.Expiry(now.ExpiryMs, key), default);
            }
        }
    }

    /// <summary>Called when the batch is written.</summary>
    public void Committed()
    {
        _store.ForgetReads();
        foreach ((byte[] key, Change change) in _changes)
        {
            _store.Written(key, change.Now);
        }

        _changes.Clear();
        _effects.Clear();
    }

    private void Write(byte[] key, StateRecord before, StateRecord record)
    {
        ref Change change = ref CollectionsMarshal.GetValueRefOrAddDefault(_changes, key, out bool isKnown);
        change = new Change(isKnown ? change.Committed : before, record);

        _digests.Replace(DigestTable.BucketOf(key), before.Hash, record.Hash);
        _effects.Add(new Effect(key, before, record));
        if (before.Exists != record.Exists && SystemKeys.KindOf(key) == SystemKind.Intent)
        {
            IntentCount += record.Exists ? 1 : -1;
        }
    }
}
