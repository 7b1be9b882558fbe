using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Commands;

/// <summary>
/// Finds the commands that a quota rejects. Deletes always pass, and so do the commands that keep a lease or a lock, or
/// finish a transaction.
/// </summary>
public static class BatchQuotas
{
    // The answer to a delete has its key.
    private const int SmallReceiptBytes = 4 << 10;

    /// <summary>Returns the numbers of the commands that may add bytes, or of all that count as a request.</summary>
    public static List<int> FindLimited(ReadOnlySpan<byte> batch, bool onlyGrowing) =>
        onlyGrowing ? CommandSearch.Find(batch, Grows) : CommandSearch.Find(batch, CountsAsRequest);

    /// <summary>Returns the numbers of the commands that add only a small receipt, as a delete with an idempotency key does.</summary>
    public static List<int> FindReceipts(ReadOnlySpan<byte> batch) => CommandSearch.Find(batch, AddsOnlySmallReceipt);

    private static bool AddsOnlySmallReceipt(ParsedCommand command, ReadOnlySpan<byte> batch)
    {
        foreach (ref readonly ParsedOperation operation in command.Operations)
        {
            bool isReceipt = SystemKeys.KindOf(batch[operation.Key]) == SystemKind.Receipt;
            bool isSmallReceipt = isReceipt && batch[operation.Value].Length <= SmallReceiptBytes;
            if (operation.Kind is OperationKind.Put or OperationKind.Increment && !isSmallReceipt)
            {
                return false;
            }
        }

        return true;
    }

    private static bool CountsAsRequest(ParsedCommand command, ReadOnlySpan<byte> batch) =>
        (Grows(command, batch) && !StoresAnswer(command, batch)) || (IsOtherRequest(command, batch) && !RenewsLock(command, batch));

    /// <summary>Such a command completes a request that has been counted.</summary>
    private static bool StoresAnswer(ParsedCommand command, ReadOnlySpan<byte> batch) =>
        command.Operations is [var only] && SystemKeys.KindOf(batch[only.Key]) == SystemKind.Receipt;

    private static bool Grows(ParsedCommand command, ReadOnlySpan<byte> batch)
    {
        foreach (ref readonly ParsedOperation operation in command.Operations)
        {
            ReadOnlySpan<byte> key = batch[operation.Key];
            bool isUpkeep = SystemKeys.KindOf(key) switch
            {
                SystemKind.Transaction or SystemKind.Barrier => true,
                SystemKind.Lease => command.Conditions is [{ Kind: ConditionKind.Exists } exists] && batch[exists.Key].SequenceEqual(key),
                _ => false,
            };
            if (operation.Kind is OperationKind.Put or OperationKind.Increment && !isUpkeep)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Locks and elections extend the time to live of their record, if it still has their revision.</summary>
    private static bool RenewsLock(ParsedCommand command, ReadOnlySpan<byte> batch) =>
        command.Conditions is [{ Kind: ConditionKind.RevisionEquals } guard]
        && command.Operations is [{ Kind: OperationKind.Expire } renewal]
        && batch[guard.Key].SequenceEqual(batch[renewal.Key]);

    /// <summary>Whether a command only reads or changes expiries. In a transaction over groups, another part may delete.</summary>
    private static bool IsOtherRequest(ParsedCommand command, ReadOnlySpan<byte> batch)
    {
        // After a failed condition, a coordinator reads its conditions together with its ticket.
        bool isRequest =
            command is { OperationCount: 0, Conditions: [.., var last] } && SystemKeys.KindOf(batch[last.Key]) != SystemKind.Transaction;
        foreach (ref readonly ParsedOperation operation in command.Operations)
        {
            if (operation.Kind == OperationKind.Delete)
            {
                return false;
            }

            isRequest |= !SystemKeys.IsSystem(batch[operation.Key]);
        }

        return isRequest && command.Transaction == 0 && command.DecidedKeys.Count == 0;
    }
}
