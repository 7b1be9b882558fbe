using Lattice.Core.Commands;
using Lattice.Core.Storage;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.State;

/// <summary>The keys that have intents in the committed state. Reads wait for them, since their transaction may have committed.</summary>
internal sealed class LockedKeys(Dictionary<byte[], UInt128> transactions)
{
    private readonly Dictionary<OwnerTag, long> _ofOwners = [];
    private readonly Dictionary<UInt128, long> _ofTransactions = [];

    public LockedKeys()
        : this(new Dictionary<byte[], UInt128>(ByteKeyComparer.Instance)) { }

    /// <summary>The transaction of each key.</summary>
    public IReadOnlyDictionary<byte[], UInt128> Transactions => transactions;

    public int Count => transactions.Count;

    public string MessageOf(ReadOnlySpan<byte> key) => MessageOf(key, HolderOf(key));

    /// <summary>A group does not know the shard map, so it names a slot.</summary>
    public static string MessageOf(ReadOnlySpan<byte> key, UInt128 transaction) =>
        $"A transaction over several groups has locked the key {CommandRules.Show(key)}. "
        + $"It is decided by the group of slot {TransactionIds.SlotOf(transaction)}.";

    /// <summary>The transaction that has locked a key; 0: none.</summary>
    public UInt128 HolderOf(ReadOnlySpan<byte> key) =>
        transactions.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out UInt128 holder) ? holder : 0;

    public bool HasLocks(UInt128 transaction) => _ofTransactions.ContainsKey(transaction);

    public IEnumerable<UInt128> HoldersIn(LockedPage page) =>
        transactions.Where(locked => page.Contains(locked.Key)).Select(locked => locked.Value);

    public void Lock(byte[] key, UInt128 transaction)
    {
        Unlock(key);
        transactions.Add(key, transaction);
        _ofOwners.AddOrRemove(OwnerTag.Of(transaction), 1);
        _ofTransactions.AddOrRemove(transaction, 1);
    }

    public void Unlock(byte[] key)
    {
        if (transactions.Remove(key, out UInt128 transaction))
        {
            _ofOwners.AddOrRemove(OwnerTag.Of(transaction), -1);
            _ofTransactions.AddOrRemove(transaction, -1);
        }
    }

    /// <summary>
    /// Whether a batch would lock keys for a token that already has as many locked as are still free. A batch that also unlocks keys
    /// may pass, or the token would wait for itself.
    /// </summary>
    public bool ExceedsShare(ReadOnlySpan<byte> batch)
    {
        if (Count < StateLimits.MaxLockedKeys / 2 || !WriteBatchReader.TryReadHeader(batch, out WriteBatchReader reader))
        {
            return false;
        }

        var command = new ParsedCommand();
        bool exceeds = false;
        for (int i = 0; i < reader.Count && reader.TryRead(command); i++)
        {
            if (command.Phase is TransactionPhase.Commit or TransactionPhase.Abort)
            {
                return false;
            }

            exceeds |= command.Transaction != 0 && LockedBy(OwnerTag.Of(command.Transaction)) >= StateLimits.MaxLockedKeys - Count;
        }

        return exceeds;
    }

    public bool Contains(ReadOnlySpan<byte> key) => Count > 0 && transactions.GetAlternateLookup<ReadOnlySpan<byte>>().ContainsKey(key);

    /// <summary>The first locked key that a scan of a range could return; null if there is none.</summary>
    public byte[]? FirstIn(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, SlotOwnership slots)
    {
        byte[]? first = null;
        foreach (byte[] key in transactions.Keys)
        {
            bool isInRange = from.SequenceCompareTo(key) <= 0 && (to.IsEmpty || to.SequenceCompareTo(key) > 0);
            if (isInRange && SystemKeys.IsSystem(key) == SystemKeys.IsSystem(from) && slots.Owns(SlotHash.SlotOf(key)))
            {
                to = first = key;
            }
        }

        return first;
    }

    /// <summary>Returns the keys for a reader. The copy does not know their owners.</summary>
    public LockedKeys Copy() => new(new Dictionary<byte[], UInt128>(transactions, ByteKeyComparer.Instance));

    private long LockedBy(OwnerTag owner) => _ofOwners.GetValueOrDefault(owner);
}
