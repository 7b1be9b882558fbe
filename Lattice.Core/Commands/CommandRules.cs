using System.Text;
using Lattice.Core.Storage;
using Lattice.Core.Upgrade;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Commands;

/// <summary>
/// Checks commands and queries: sizes, one slot, no key written twice. The result depends only on the bytes and the limits, so
/// all replicas refuse the same commands.
/// </summary>
internal sealed class CommandRules(StateLimits limits, SlotOwnership slots)
{
    private const int LongestShownKey = 64;

    // A query may read system records.
    private static readonly EntryRules WithoutReservedKeys = new(FeatureLevels.First);

    /// <summary>Returns the reason to refuse a command, or <see cref="RefusalReason.None"/>.</summary>
    /// <param name="command">The command.</param>
    /// <param name="batch">Its batch.</param>
    /// <param name="rules">Those of its entry.</param>
    public (RefusalReason Code, string Message) Check(ParsedCommand command, ReadOnlySpan<byte> batch, EntryRules rules)
    {
        int most = limits.MaxTransactionOperations;
        int surplus = Math.Max(command.OperationCount, command.ConditionCount) - most;
        if (surplus > 1 || (surplus == 1 && !HasReceipt(command, batch, rules)))
        {
            return (
                RefusalReason.TransactionTooLarge,
                $"The command has {command.OperationCount} operations and {command.ConditionCount} conditions; the "
                    + $"limit is {most} of each (max_transaction_operations). Split it."
            );
        }

        int slot = -1;
        foreach (ref readonly ParsedCondition condition in command.Conditions)
        {
            if (CheckKey(batch[condition.Key], command.Phase, rules, ref slot) is { Code: not RefusalReason.None } refusal)
            {
                return refusal;
            }
        }

        foreach (ref readonly ParsedOperation operation in command.Operations)
        {
            ReadOnlySpan<byte> key = batch[operation.Key];
            if (CheckKey(key, command.Phase, rules, ref slot) is { Code: not RefusalReason.None } refusal)
            {
                return refusal;
            }

            int length = batch[operation.Value].Length;
            if (length > limits.MaxValueBytes && !MayExceedValueLimit(key, rules))
            {
                return (
                    RefusalReason.ValueTooLarge,
                    $"The value of the key {Show(key)} has {length} bytes; the limit is {limits.MaxValueBytes} (max_value_bytes)."
                );
            }
        }

        foreach ((Range key, _) in command.StepKeys)
        {
            if (CheckKey(batch[key], command.Phase, rules, ref slot) is { Code: not RefusalReason.None } refusal)
            {
                return refusal;
            }
        }

        if (command.Decided != 0 && !slots.Owns(TransactionIds.SlotOf(command.Decided)))
        {
            return (RefusalReason.WrongGroup, "Another group owns the slot of the transaction's record. Fetch the cluster layout again.");
        }

        return CheckWrittenOnce(command, batch);
    }

    /// <summary>
    /// Returns the reason to refuse a command of a node, or <see cref="RefusalReason.None"/>. It may use records of other slots, and the
    /// group's <see cref="SlotTable"/>.
    /// </summary>
    public static (RefusalReason Code, string Message) CheckInternal(ParsedCommand command, ReadOnlySpan<byte> batch)
    {
        foreach (ref readonly ParsedOperation operation in command.Operations)
        {
            bool writesTable = operation.Kind != OperationKind.Get && batch[operation.Key].IsEmpty;
            if (writesTable && (operation.Kind != OperationKind.Put || SlotTable.TryDecode(batch[operation.Value]) is null))
            {
                return (RefusalReason.Malformed, "The slot table is malformed.");
            }
        }

        return CheckWrittenOnce(command, batch);
    }

    /// <summary>Returns the reason to refuse a key in this group, or <see cref="RefusalReason.None"/>.</summary>
    public (RefusalReason Code, string Message) CheckKey(ReadOnlySpan<byte> key)
    {
        int slot = -1;
        return SystemKeys.KindOf(key) == SystemKind.Lease
            ? CheckSlot(key, ref slot)
            : CheckKey(key, TransactionPhase.None, WithoutReservedKeys, ref slot);
    }

    /// <summary>
    /// Returns the reason to refuse a range, or <see cref="RefusalReason.None"/>. Its ends may be one byte longer than a key: a
    /// page begins after the last key of the previous one.
    /// </summary>
    public (RefusalReason Code, string Message) CheckRange(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        int length = Math.Max(from.Length, to.Length);
        return length > limits.MaxKeyBytes + 1 && !SystemKeys.IsSystem(from) && !from.SequenceEqual(SystemKeys.End)
            ? (
                RefusalReason.KeyTooLarge,
                $"An end of the range has {length} bytes; the limit of a key is {limits.MaxKeyBytes} (max_key_bytes)."
            )
            : default;
    }

    /// <summary>The node adds a receipt to a caller's transaction, which may have the whole limit itself.</summary>
    private static bool HasReceipt(ParsedCommand command, ReadOnlySpan<byte> batch, EntryRules rules)
    {
        foreach (ref readonly ParsedCondition condition in command.Conditions)
        {
            if (SystemKeys.KindOf(batch[condition.Key]) == SystemKind.Receipt)
            {
                return rules.HasReceipts;
            }
        }

        return false;
    }

    private static bool MayExceedValueLimit(ReadOnlySpan<byte> key, EntryRules rules) =>
        rules.HasSystemRecords && SystemKeys.IsSystem(key) && SystemKeys.KindOf(key) != SystemKind.Receipt;

    private (RefusalReason Code, string Message) CheckKey(ReadOnlySpan<byte> key, TransactionPhase phase, EntryRules rules, ref int slot)
    {
        if (key.IsEmpty)
        {
            return (RefusalReason.Malformed, "A key is empty; keys have at least one byte.");
        }

        if (
            phase == TransactionPhase.Execute
            && (key.SequenceEqual(SystemKeys.Barrier) || (rules.HasPauses && key.SequenceEqual(SystemKeys.Pause)))
        )
        {
            return default;
        }

        ReadOnlySpan<byte> own = key;
        int longest = limits.MaxKeyBytes;
        if (phase != TransactionPhase.None)
        {
            (slot, longest) = (-1, Math.Min(longest, SystemKeys.LongestKey));
            own = SystemKeys.KindOf(key) switch
            {
                SystemKind.Attachment => SystemKeys.AttachedKey(key),
                SystemKind.Lease => default,
                SystemKind.Receipt when rules.HasReceipts => default,
                SystemKind.Transaction when phase is TransactionPhase.Execute or TransactionPhase.Decide => default,
                _ => key,
            };
        }

        if (rules.HasSystemRecords && SystemKeys.IsSystem(own))
        {
            return (
                RefusalReason.Malformed,
                $"The key {Show(own)} begins with {Show(SystemKeys.Prefix)}, which is reserved. Use another key."
            );
        }

        return own.Length > longest
            ? (RefusalReason.KeyTooLarge, $"The key {Show(own)} has {own.Length} bytes; the limit is {longest} (max_key_bytes).")
            : CheckSlot(key, ref slot);
    }

    private (RefusalReason Code, string Message) CheckSlot(ReadOnlySpan<byte> key, ref int slot)
    {
        int own = SlotHash.SlotOf(key);
        if (own == slot)
        {
            return default;
        }

        if (slot >= 0)
        {
            return (
                RefusalReason.DifferentSlots,
                $"The key {Show(key)} is in slot {own}, but an earlier key is in slot {slot}. All keys of a "
                    + $"transaction must be in one slot: give them the same tag in braces, as in {{order-7}}/items."
            );
        }

        slot = own;
        return slots.Owns(own)
            ? default
            : (
                RefusalReason.WrongGroup,
                $"The key {Show(key)} is in slot {own}, which another group owns. Fetch the cluster layout again."
            );
    }

    private static (RefusalReason Code, string Message) CheckWrittenOnce(ParsedCommand command, ReadOnlySpan<byte> batch)
    {
        Span<ParsedOperation> operations = command.Operations;
        if (command.StepKeys.Count > 0 && command.Phase is TransactionPhase.Execute or TransactionPhase.Prepare)
        {
            var deleted = new HashSet<byte[]>(ByteKeyComparer.Instance);
            foreach ((Range key, _) in command.StepKeys)
            {
                if (!deleted.Add(batch[key].ToArray()))
                {
                    return (RefusalReason.WrittenTwice, $"The command deletes the key {Show(batch[key])} twice.");
                }
            }
        }

        for (int i = 1; i < operations.Length; i++)
        {
            if (operations[i].Kind == OperationKind.Get)
            {
                continue;
            }

            ReadOnlySpan<byte> key = batch[operations[i].Key];
            for (int j = 0; j < i; j++)
            {
                if (operations[j].Kind != OperationKind.Get && batch[operations[j].Key].SequenceEqual(key))
                {
                    return (RefusalReason.WrittenTwice, $"The command writes the key {Show(key)} twice.");
                }
            }
        }

        return default;
    }

    public static string Show(ReadOnlySpan<byte> key)
    {
        ReadOnlySpan<byte> shown = key[..Math.Min(key.Length, LongestShownKey)];
        string dots = shown.Length < key.Length ? "…" : "";
        return shown.IndexOfAnyExceptInRange((byte)' ', (byte)'~') < 0
            ? $"'{Encoding.ASCII.GetString(shown)}{dots}'"
            : $"0x{Convert.ToHexStringLower(shown)}{dots}";
    }
}
