using System.Buffers.Binary;
using Lattice.Grains.Requests;
using Lattice.Protocol;

namespace Lattice.Core.Commands;

/// <summary>
/// Checks what a client's batch does to Lattice's own records. Clients grant leases and coordinate transactions, so they may write these
/// records, but only as the protocol does. The receiving node checks, because rules of the state machine are fixed by the feature level.
/// </summary>
public static class ReservedRecords
{
    // Above the microseconds since 1970, with which a restored group continues, for two centuries.
    private const ulong MaxRevision = 1UL << 53;

    // A barrier or an undecided transaction makes others wait for its time to live.
    private const ulong LongestPauseMs = 60_000;

    // Every write is parsed here.
    [ThreadStatic]
    private static ParsedCommand? _parsed;

    /// <summary>Returns why the batch is rejected; null if it is not. The state machine rejects malformed batches.</summary>
    /// <param name="batch">The write batch.</param>
    /// <param name="isAdministrator">Whether the client may make backups; null: it may not.</param>
    public static string? Check(ReadOnlyMemory<byte> batch, Func<bool>? isAdministrator)
    {
        ReadOnlySpan<byte> bytes = batch.Span;
        if (!WriteBatchReader.TryReadHeader(bytes, out WriteBatchReader reader))
        {
            return null;
        }

        ParsedCommand command = _parsed ??= new ParsedCommand();
        for (int i = 0; i < reader.Count && reader.TryRead(command); i++)
        {
            foreach (ref readonly ParsedOperation operation in command.Operations)
            {
                if (!IsAllowed(operation, command.Phase, batch, isAdministrator))
                {
                    return Reserved(bytes[operation.Key]);
                }
            }

            foreach ((Range key, ulong revision) in command.StepKeys)
            {
                if (SystemKeys.IsOfEtcd(bytes[key]) || bytes[key].SequenceEqual(SystemKeys.Barrier))
                {
                    return Reserved(bytes[key]);
                }

                if (command.Phase == TransactionPhase.Commit && revision > MaxRevision)
                {
                    return Unreached(revision);
                }
            }

            foreach ((Range key, ulong revision) in command.DecidedKeys)
            {
                // The leaders resolve these keys for a client that has died.
                if (bytes[key].IsEmpty || revision > MaxRevision)
                {
                    return bytes[key].IsEmpty ? "A transaction commits an empty key. Nothing was done." : Unreached(revision);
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

    private static string Reserved(ReadOnlySpan<byte> key) =>
        $"The key {CommandRules.Show(key)} is reserved for Lattice's own records. Nothing was done. Use another key.";

    private static string Unreached(ulong revision) =>
        $"A transaction commits with the revision {revision}, which no group has reached. Nothing was done.";

    private static bool IsAllowed(
        ParsedOperation operation,
        TransactionPhase phase,
        ReadOnlyMemory<byte> batch,
        Func<bool>? isAdministrator
    )
    {
        ReadOnlySpan<byte> key = batch.Span[operation.Key];
        ReadOnlyMemory<byte> value = batch[operation.Value];
        ulong timeToLive = operation.TimeToLiveMs;
        return (SystemKeys.KindOf(key), operation.Kind) switch
        {
            (SystemKind.None, _) => !SystemKeys.IsOfEtcd(key),
            _ when phase == TransactionPhase.None => true,
            (SystemKind.Barrier, OperationKind.Put) => timeToLive is > 0 and <= LongestPauseMs && isAdministrator?.Invoke() == true,
            (SystemKind.Barrier, OperationKind.Delete) => isAdministrator?.Invoke() == true,
            (SystemKind.Lease, OperationKind.Put) => IsLease(value.Span, timeToLive),
            (SystemKind.Attachment, OperationKind.Put) => value.IsEmpty
                && timeToLive == 0
                && !SystemKeys.IsOfEtcd(SystemKeys.AttachedKey(key)),
            (SystemKind.Transaction, OperationKind.Put) => timeToLive == 0
                ? IsDecision(value, SystemKeys.TransactionOf(key))
                : value.IsEmpty && timeToLive <= LongestPauseMs,
            (SystemKind.Lease or SystemKind.Transaction, OperationKind.Delete or OperationKind.Get) => true,
            _ => false,
        };
    }

    private static bool IsLease(ReadOnlySpan<byte> value, ulong timeToLive) =>
        timeToLive is > 0 and <= Operation.LongestTimeToLiveMs
        && value.Length == sizeof(ulong)
        && BinaryPrimitives.ReadUInt64LittleEndian(value) <= timeToLive;

    /// <summary>The leaders execute a decision for a client that has died.</summary>
    private static bool IsDecision(ReadOnlyMemory<byte> value, UInt128 transaction)
    {
        try
        {
            var reader = new FieldReader(value);
            return TransactionStep.Read(ref reader) is { Phase: TransactionPhase.Commit } step
                && step.Id == transaction
                && step.Keys.All(key => key.Revision <= MaxRevision && !key.Key.IsEmpty);
        }
        catch (WireFormatException)
        {
            return false;
        }
    }
}
