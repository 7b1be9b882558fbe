using Lattice.Core.Commands;
using Lattice.Core.Storage;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.State;

/// <summary>Stages the writes of a command: to the records, or as intents if it is part of a transaction over groups.</summary>
internal sealed class RecordWriter(UncommittedRecords records, ExpiryIndex expiries)
{
    /// <summary>Returns why the command has to wait for other transactions; null if it need not.</summary>
    public string? FindConflict(ParsedCommand command, ReadOnlySpan<byte> batch, ulong clockMs)
    {
        if (UsesTransactionRecord(command, batch) && records.Read(SystemKeys.Barrier).VisibleAt(clockMs).Exists)
        {
            return "Transactions over several groups wait while a backup takes its snapshots. Repeat the command.";
        }

        if (records.IntentCount == 0)
        {
            return null;
        }

        if (command.Transaction != 0 && records.IntentCount >= StateLimits.MaxLockedKeys)
        {
            return $"Transactions have locked {records.IntentCount} keys of the group. Repeat the command.";
        }

        foreach (Range range in command.Keys())
        {
            ReadOnlySpan<byte> key = batch[range];
            if (records.ReadIntent(key) is { Exists: true } intent && Intent.TransactionOf(intent.ValueStart) != command.Transaction)
            {
                return LockedKeys.MessageOf(key, Intent.TransactionOf(intent.ValueStart));
            }
        }

        return null;
    }

    /// <summary>Whether a transaction can still commit. Once its ticket is gone, recovery may discard its intents.</summary>
    public bool HasTicket(UInt128 transaction, ulong clockMs) =>
        records.Read(SystemKeys.Transaction(TransactionIds.TicketOf(transaction))).VisibleAt(clockMs).Exists;

    /// <summary>Stages the writes of a command whose operations have read their records.</summary>
    public void Write(ParsedCommand command, ReadOnlySpan<byte> batch, ulong revision, ulong clockMs, bool isInternal)
    {
        var put = new Intent(command.Transaction, IntentKind.Put);
        var delete = new Intent(command.Transaction, IntentKind.Delete);
        foreach (ref readonly ParsedOperation operation in command.Operations)
        {
            ReadOnlySpan<byte> key = batch[operation.Key];
            StateRecord stored = operation.Stored;
            bool isFound = stored.VisibleAt(clockMs).Exists;
            ulong expiry = operation.TimeToLiveMs == 0 ? 0 : clockMs + Math.Min(operation.TimeToLiveMs, ulong.MaxValue - clockMs);
            switch (operation.Kind)
            {
                case OperationKind.Put:
                    Stage(key, stored, put with { ExpiryMs = expiry }, batch[operation.Value], revision);
                    break;
                case OperationKind.Increment:
                    byte[] sum = CounterValue.Encode(operation.Sum);
                    Stage(key, stored, put with { ExpiryMs = isFound ? stored.ExpiryMs : expiry }, sum, revision);
                    break;
                case OperationKind.Expire when isFound:
                    ReadOnlySpan<byte> value = records.Whole(key, stored).ValueSpan;
                    Stage(key, stored, put with { Revision = stored.Revision, ExpiryMs = expiry }, value, revision);
                    break;
                case Operation.Import:
                    Stage(key, stored, put with { ExpiryMs = operation.ExpiryMs }, batch[operation.Value], operation.Revision);
                    break;
                case OperationKind.Delete when isFound || isInternal:
                    Stage(key, stored, delete, default, revision);
                    break;
            }
        }

        foreach ((Range key, ulong expected) in command.StepKeys)
        {
            if (records.Read(batch[key]) is { Exists: true } stored && stored.Revision == expected)
            {
                Stage(batch[key], stored, delete, default, revision);
            }
        }

        if (command.Transaction != 0)
        {
            LockOtherKeys(command, batch, revision);
        }

        if (command.DecidedKeys.Count > 0)
        {
            WriteDecision(command, batch, revision);
        }
    }

    /// <summary>Unlocks a key. Returns false if the transaction has not locked it.</summary>
    /// <param name="key">The key.</param>
    /// <param name="transaction">The transaction.</param>
    /// <param name="revision">Revision with which the intent is applied; 0 discards it.</param>
    public bool Resolve(ReadOnlySpan<byte> key, UInt128 transaction, ulong revision)
    {
        byte[] place = SystemKeys.Intent(key);
        StateRecord stored = records.Read(place);
        if (Intent.TransactionOf(stored.ValueStart) != transaction)
        {
            return false;
        }

        if (
            revision != 0
            && records.Whole(place, stored).ValueSpan is var value
            && Intent.Decode(value) is { Kind: not IntentKind.Lock } intent
        )
        {
            Apply(key.ToArray(), records.Read(key), intent, value[Intent.HeaderSize..], revision);
        }

        records.Remove(place, stored);
        return true;
    }

    private static bool UsesTransactionRecord(ParsedCommand command, ReadOnlySpan<byte> batch) =>
        command.DecidedKeys.Count > 0
        || (
            command is { Phase: TransactionPhase.Execute, Operations: [var only] }
            && SystemKeys.KindOf(batch[only.Key]) == SystemKind.Transaction
        );

    /// <summary>Writes the record by which recovery applies the intents in the other groups.</summary>
    private void WriteDecision(ParsedCommand command, ReadOnlySpan<byte> batch, ulong revision)
    {
        var keys = new List<KeyRevision>(command.DecidedKeys.Count);
        foreach ((Range key, _) in command.DecidedKeys)
        {
            keys.Add(new KeyRevision(batch[key].ToArray(), revision));
        }

        byte[] place = SystemKeys.Transaction(command.Decided);
        records.Put(place, records.Read(place), revision, 0, new TransactionStep(TransactionPhase.Commit, command.Decided, keys).Encode());
    }

    private void LockOtherKeys(ParsedCommand command, ReadOnlySpan<byte> batch, ulong revision)
    {
        foreach (Range range in command.Keys())
        {
            // A locked lease could not be renewed. A record that is attached after its lease has ended is deleted anyway.
            ReadOnlySpan<byte> key = batch[range];
            if (SystemKeys.KindOf(key) != SystemKind.Lease && !records.ReadIntent(key).Exists)
            {
                Stage(key, default, new Intent(command.Transaction, IntentKind.Lock), default, revision);
            }
        }
    }

    private void Stage(ReadOnlySpan<byte> key, StateRecord before, in Intent intent, ReadOnlySpan<byte> value, ulong revision)
    {
        if (intent.Transaction == 0)
        {
            Apply(key.ToArray(), before, intent, value, revision);
            return;
        }

        byte[] place = SystemKeys.Intent(key);
        records.Put(place, records.Read(place), revision, 0, intent.Encode(value));
    }

    private void Apply(byte[] key, StateRecord before, in Intent intent, ReadOnlySpan<byte> value, ulong revision)
    {
        if (intent.Kind == IntentKind.Put)
        {
            if (intent.ExpiryMs != 0)
            {
                expiries.Added(intent.ExpiryMs, key);
            }

            records.Put(key, before, intent.Revision == 0 ? revision : intent.Revision, intent.ExpiryMs, value);
        }
        else if (before.Exists)
        {
            records.Remove(key, before);
        }
    }
}
