using System.Buffers.Binary;
using Lattice.Grains.Requests;
using Lattice.Protocol;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Commands;

/// <summary>
/// Checks what a client's batch does to Lattice's own records. Clients grant leases and coordinate transactions, so they may write these
/// records, but only as the protocol does. The receiving node checks, because rules of the state machine are fixed by the feature level.
/// </summary>
public static class ReservedRecords
{
    // A barrier or an undecided transaction makes others wait for its time to live.
    private const ulong LongestPauseMs = 60_000;

    // No command lists or deletes receipts, so they have to expire.
    private const ulong LongestReceiptMs = 24 * 60 * 60_000;

    // Every write is parsed here.
    [ThreadStatic]
    private static ParsedCommand? _parsed;

    /// <summary>Returns why the batch is rejected; null if it is not. The state machine rejects malformed batches.</summary>
    /// <param name="batch">The write batch.</param>
    /// <param name="isAdministrator">Whether the client may make backups; null: it may not.</param>
    /// <param name="revision">The highest revision to which the batch would raise a group; 0: none. Only a node can check it.</param>
    public static string? Check(ReadOnlyMemory<byte> batch, Func<bool>? isAdministrator, out ulong revision)
    {
        revision = 0;
        ReadOnlySpan<byte> bytes = batch.Span;
        if (!WriteBatchReader.TryReadHeader(bytes, out WriteBatchReader reader))
        {
            return null;
        }

        ParsedCommand command = _parsed ??= new ParsedCommand();
        for (int i = 0; i < reader.Count && reader.TryRead(command); i++)
        {
            revision = Math.Max(revision, HighestRevisionOf(command, bytes));
            foreach (ref readonly ParsedOperation operation in command.Operations)
            {
                if (!IsAllowed(operation, command.Phase, bytes, isAdministrator))
                {
                    return Reserved(bytes[operation.Key]);
                }
            }

            foreach ((Range key, _) in command.StepKeys)
            {
                if (SystemKeys.IsOfEtcd(bytes[key]) || SystemKeys.KindOf(bytes[key]) is SystemKind.Barrier or SystemKind.Pause)
                {
                    return Reserved(bytes[key]);
                }
            }

            foreach ((Range key, _) in command.DecidedKeys)
            {
                // The leaders resolve these keys for a client that has died.
                if (bytes[key].IsEmpty)
                {
                    return "A transaction commits an empty key. Nothing was done.";
                }
            }

            foreach (ref readonly ParsedCondition condition in command.Conditions)
            {
                // The condition of a transaction over groups locks its key.
                if (command.Transaction != 0 && SystemKeys.IsOfEtcd(bytes[condition.Key]))
                {
                    return Reserved(bytes[condition.Key]);
                }
            }
        }

        return null;
    }

    /// <summary>Returns the decision that an operation writes as the record of a transaction; null if it writes none.</summary>
    internal static TransactionStep? DecisionIn(ParsedOperation operation, ReadOnlySpan<byte> batch)
    {
        if (SystemKeys.KindOf(batch[operation.Key]) != SystemKind.Transaction || batch[operation.Value].IsEmpty)
        {
            return null;
        }

        try
        {
            var reader = new FieldReader(batch[operation.Value].ToArray());
            return TransactionStep.Read(ref reader);
        }
        catch (WireFormatException)
        {
            return null;
        }
    }

    private static ulong HighestRevisionOf(ParsedCommand command, ReadOnlySpan<byte> batch)
    {
        ulong highest = 0;
        foreach ((_, ulong revision) in command.Phase == TransactionPhase.Commit ? command.StepKeys : command.DecidedKeys)
        {
            highest = Math.Max(highest, revision);
        }

        foreach (ref readonly ParsedOperation operation in command.Operations)
        {
            if (DecisionIn(operation, batch) is { Keys.Count: > 0 } decision)
            {
                highest = Math.Max(highest, decision.Keys.Max(key => key.Revision));
            }
        }

        return highest;
    }

    private static string Reserved(ReadOnlySpan<byte> key) =>
        $"The key {CommandRules.Show(key)} is reserved for Lattice's own records. Nothing was done. Use another key.";

    private static bool IsAllowed(ParsedOperation operation, TransactionPhase phase, ReadOnlySpan<byte> batch, Func<bool>? isAdministrator)
    {
        ReadOnlySpan<byte> key = batch[operation.Key];
        ReadOnlySpan<byte> value = batch[operation.Value];
        ulong timeToLive = operation.TimeToLiveMs;
        return (SystemKeys.KindOf(key), operation.Kind) switch
        {
            (SystemKind.None, _) => !SystemKeys.IsOfEtcd(key),
            _ when phase == TransactionPhase.None => true,
            (SystemKind.Barrier, OperationKind.Put) => timeToLive is > 0 and <= LongestPauseMs && isAdministrator?.Invoke() == true,
            (SystemKind.Barrier, OperationKind.Delete) => isAdministrator?.Invoke() == true,
            (SystemKind.Lease, OperationKind.Put) => IsLease(value, timeToLive),
            (SystemKind.Attachment, OperationKind.Put) => value.IsEmpty
                && timeToLive == 0
                && !SystemKeys.IsOfEtcd(SystemKeys.AttachedKey(key)),
            (SystemKind.Transaction, OperationKind.Put) => timeToLive == 0
                ? CanBeCompleted(DecisionIn(operation, batch), SystemKeys.TransactionOf(key))
                : value.IsEmpty && timeToLive <= LongestPauseMs,
            (SystemKind.Lease or SystemKind.Transaction, OperationKind.Delete or OperationKind.Get) => true,
            (SystemKind.Receipt, OperationKind.Put) => timeToLive is > 0 and <= LongestReceiptMs,
            (SystemKind.Receipt, OperationKind.Get) => true,
            _ => false,
        };
    }

    private static bool IsLease(ReadOnlySpan<byte> value, ulong timeToLive) =>
        timeToLive is > 0 and <= Operation.LongestTimeToLiveMs
        && value.Length == sizeof(ulong)
        && BinaryPrimitives.ReadUInt64LittleEndian(value) <= timeToLive;

    /// <summary>The leaders execute a decision for a client that has died.</summary>
    private static bool CanBeCompleted(TransactionStep? decision, UInt128 transaction) =>
        decision is { Phase: TransactionPhase.Commit } && decision.Id == transaction && decision.Keys.All(key => !key.Key.IsEmpty);
}
