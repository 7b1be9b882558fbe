using Lattice.Core.Commands;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Verification;

/// <summary>The writes and locks of the reference model's current command.</summary>
internal sealed class ModelWrites(ModelRecords records, ParsedCommand command)
{
    private bool Locks => command.Phase is TransactionPhase.Prepare or TransactionPhase.Inspect;

    /// <summary>The counter after an increment; null if that is impossible.</summary>
    public static long? Sum(ModelRecord? counter, ReadOnlySpan<byte> amount) =>
        counter is not { ValueLength: > CounterValue.MaxLength }
        && CounterValue.TryParse(counter is null ? "0"u8 : counter.Value.Span, out long value)
        && (Int128)value + BitConverter.ToInt64(amount) is var sum
        && sum >= long.MinValue
        && sum <= long.MaxValue
            ? (long)sum
            : null;

    public bool MustWait(ReadOnlySpan<byte> batch, ulong clockMs)
    {
        bool isSingle = command.Phase == TransactionPhase.Execute && command.OperationCount == 1;
        bool isOnRecord = isSingle && SystemKeys.KindOf(batch[command.Operations[0].Key]) == SystemKind.Transaction;
        if (
            (isOnRecord || command.DecidedKeys.Count != 0)
            && records.Find(SystemKeys.Barrier) is { } barrier
            && (barrier.ExpiryMs == 0 || barrier.ExpiryMs > clockMs)
        )
        {
            return true;
        }

        if (records.Intents == 0)
        {
            return false;
        }

        foreach (Range key in command.Keys())
        {
            if (OwnerOf(batch[key]) is { } owner && owner != command.Transaction)
            {
                return true;
            }
        }

        return Locks && records.Intents >= StateLimits.MaxLockedKeys;
    }

    public void Perform(ParsedOperation operation, ReadOnlyMemory<byte> batch, ModelRecord? found, ulong revision, ulong clockMs)
    {
        ReadOnlyMemory<byte> key = batch[operation.Key];
        ReadOnlyMemory<byte> value = batch[operation.Value];
        ulong expiry = operation.TimeToLiveMs == 0 ? 0 : (ulong)UInt128.Min((UInt128)clockMs + operation.TimeToLiveMs, ulong.MaxValue);
        if (operation.Kind == OperationKind.Put)
        {
            Put(key, revision, 0, expiry, value);
        }
        else if (operation.Kind == Operation.Import)
        {
            records.Put(key, operation.Revision, operation.ExpiryMs, value);
        }
        else if (operation.Kind == OperationKind.Increment)
        {
            Put(key, revision, 0, found?.ExpiryMs ?? expiry, CounterValue.Encode(Sum(found, value.Span)!.Value));
        }
        else if (operation.Kind == OperationKind.Expire && found is not null)
        {
            Put(key, revision, found.Revision, expiry, records.Whole(key.Span, found)!.Value);
        }
        else if (operation.Kind == OperationKind.Delete && found is not null)
        {
            Delete(key, revision);
        }
    }

    /// <summary>Deletes the records of the step that have their expected revisions.</summary>
    public void Release(ReadOnlyMemory<byte> batch, ulong revision)
    {
        foreach ((Range key, ulong expected) in command.StepKeys)
        {
            if (records.Find(batch.Span[key])?.Revision == expected)
            {
                Delete(batch[key], revision);
            }
        }
    }

    /// <summary>In a transaction over groups, locks the keys that have no intent, except leases.</summary>
    public void Lock(ReadOnlySpan<byte> batch, ulong revision)
    {
        if (!Locks)
        {
            return;
        }

        foreach (Range key in command.Keys())
        {
            if (OwnerOf(batch[key]) is null && SystemKeys.KindOf(batch[key]) != SystemKind.Lease)
            {
                Intend(batch[key], revision, new Intent(command.Transaction, IntentKind.Lock), default);
            }
        }
    }

    public ModelRecord? FindTicket() => records.Find(SystemKeys.Transaction(TransactionIds.TicketOf(command.Decided)));

    /// <summary>Writes the record of a decided transaction that has keys in other groups.</summary>
    public void Decide(ReadOnlyMemory<byte> batch, ulong revision)
    {
        if (command.DecidedKeys.Count != 0)
        {
            ReadOnlyMemory<byte>[] keys = new ReadOnlyMemory<byte>[command.DecidedKeys.Count];
            for (int i = 0; i < keys.Length; i++)
            {
                keys[i] = batch[command.DecidedKeys[i].Key];
            }

            byte[] commit = TransactionStep.Of(TransactionPhase.Commit, command.Decided, keys, revision).Encode();
            records.Put(SystemKeys.Transaction(command.Decided), revision, 0, commit);
        }
    }

    /// <summary>Commits or aborts the intent of a key. Returns false if the transaction has none.</summary>
    public bool Resolve(ReadOnlyMemory<byte> key, ulong revision)
    {
        if (OwnerOf(key.Span) != command.Transaction)
        {
            return false;
        }

        byte[] place = SystemKeys.Intent(key.Span);
        if (command.Phase == TransactionPhase.Commit && revision > 0)
        {
            ReadOnlyMemory<byte> value = records.Whole(place, records.Find(place))!.Value;
            Intent intent = Intent.Decode(value.Span);
            if (intent.Kind == IntentKind.Put)
            {
                records.Put(key, intent.Revision > 0 ? intent.Revision : revision, intent.ExpiryMs, value[Intent.HeaderSize..]);
            }
            else if (intent.Kind != IntentKind.Lock && records.Find(key.Span) is not null)
            {
                records.Remove(key);
            }
        }

        records.Remove(place);
        return true;
    }

    private UInt128? OwnerOf(ReadOnlySpan<byte> key) =>
        records.IntentOf(key) is { } intent ? Intent.TransactionOf(intent.Value.Span) : null;

    private void Put(ReadOnlyMemory<byte> key, ulong revision, ulong keptRevision, ulong expiryMs, ReadOnlyMemory<byte> value)
    {
        if (command.Phase == TransactionPhase.Prepare)
        {
            Intend(key.Span, revision, new Intent(command.Transaction, IntentKind.Put, keptRevision, expiryMs), value.Span);
        }
        else
        {
            records.Put(key, keptRevision > 0 ? keptRevision : revision, expiryMs, value);
        }
    }

    private void Delete(ReadOnlyMemory<byte> key, ulong revision)
    {
        if (command.Phase == TransactionPhase.Prepare)
        {
            Intend(key.Span, revision, new Intent(command.Transaction, IntentKind.Delete), default);
        }
        else
        {
            records.Remove(key);
        }
    }

    private void Intend(ReadOnlySpan<byte> key, ulong revision, Intent intent, ReadOnlySpan<byte> value) =>
        records.Put(SystemKeys.Intent(key), revision, 0, intent.Encode(value));
}
