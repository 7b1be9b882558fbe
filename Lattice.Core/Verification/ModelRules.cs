using Lattice.Core.Commands;
using Lattice.Core.Storage;
using Lattice.Core.Upgrade;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Verification;

/// <summary>The reference model's implementation of <see cref="CommandRules"/>.</summary>
internal sealed class ModelRules(StateLimits limits, SlotOwnership slots, ParsedCommand command)
{
    /// <summary>Those of the current entry.</summary>
    public EntryRules Entry { get; set; }

    public RefusalReason WhyRefused(ReadOnlySpan<byte> batch, bool isInternal)
    {
        if (isInternal)
        {
            return WhyRefusedInternally(batch);
        }

        int excess = Math.Max(command.OperationCount, command.ConditionCount) - limits.MaxTransactionOperations;
        if (excess > 1 || (excess == 1 && !ComparesReceipt(batch)))
        {
            return RefusalReason.TransactionTooLarge;
        }

        int? slot = null;
        foreach (ParsedCondition condition in command.Conditions)
        {
            if (WhyRefused(batch[condition.Key], ref slot) is not RefusalReason.None and RefusalReason refusal)
            {
                return refusal;
            }
        }

        HashSet<byte[]>? written = command.OperationCount + command.StepKeys.Count > 1 ? new(ByteKeyComparer.Instance) : null;
        bool isWrittenTwice = false;
        foreach (ParsedOperation operation in command.Operations)
        {
            if (WhyRefused(batch[operation.Key], ref slot) is not RefusalReason.None and RefusalReason refusal)
            {
                return refusal;
            }

            bool isLimited = !IsReserved(batch[operation.Key]) || SystemKeys.KindOf(batch[operation.Key]) == SystemKind.Receipt;
            if (isLimited && batch[operation.Value].Length > limits.MaxValueBytes)
            {
                return RefusalReason.ValueTooLarge;
            }

            isWrittenTwice |= operation.Kind != OperationKind.Get && written?.Add(batch[operation.Key].ToArray()) == false;
        }

        foreach ((Range key, _) in command.StepKeys)
        {
            if (WhyRefused(batch[key], ref slot) is not RefusalReason.None and RefusalReason refusal)
            {
                return refusal;
            }

            isWrittenTwice |= command.Phase < TransactionPhase.Commit && written?.Add(batch[key].ToArray()) == false;
        }

        if (command.Phase == TransactionPhase.Decide && !slots.Owns(SlotHash.SlotOf(SystemKeys.Transaction(command.Decided))))
        {
            return RefusalReason.WrongGroup;
        }

        return isWrittenTwice ? RefusalReason.WrittenTwice : RefusalReason.None;
    }

    private RefusalReason WhyRefused(ReadOnlySpan<byte> key, ref int? slot)
    {
        bool isStep = command.Phase != TransactionPhase.None;
        SystemKind kind = isStep ? SystemKeys.KindOf(key) : SystemKind.None;
        bool isOfGroup = kind == SystemKind.Barrier || (kind == SystemKind.Pause && Entry.HasPauses);
        if (isOfGroup && command.Phase == TransactionPhase.Execute)
        {
            return RefusalReason.None;
        }

        bool isExempt =
            kind == SystemKind.Lease
            || (kind == SystemKind.Transaction && command.Transaction == 0)
            || (kind == SystemKind.Receipt && Entry.HasReceipts);
        ReadOnlySpan<byte> plain = kind == SystemKind.Attachment ? SystemKeys.AttachedKey(key) : key;
        if (key.Length == 0 || (!isExempt && IsReserved(plain)))
        {
            return RefusalReason.Malformed;
        }

        if (!isExempt && (plain.Length > limits.MaxKeyBytes || (isStep && plain.Length > SystemKeys.LongestKey)))
        {
            return RefusalReason.KeyTooLarge;
        }

        int own = SlotHash.SlotOf(key);
        if (!isStep && slot is { } others && others != own)
        {
            return RefusalReason.DifferentSlots;
        }

        slot = own;
        return slots.Owns(own) ? RefusalReason.None : RefusalReason.WrongGroup;
    }

    private bool ComparesReceipt(ReadOnlySpan<byte> batch)
    {
        bool compares = false;
        foreach (ParsedCondition condition in command.Conditions)
        {
            compares |= SystemKeys.KindOf(batch[condition.Key]) == SystemKind.Receipt;
        }

        return compares && Entry.HasReceipts;
    }

    private bool IsReserved(ReadOnlySpan<byte> key) => Entry.HasSystemRecords && SystemKeys.IsSystem(key);

    private RefusalReason WhyRefusedInternally(ReadOnlySpan<byte> batch)
    {
        var written = new HashSet<byte[]>(ByteKeyComparer.Instance);
        bool isWrittenTwice = false;
        foreach (ParsedOperation operation in command.Operations)
        {
            ReadOnlySpan<byte> key = batch[operation.Key];
            if (operation.Kind == OperationKind.Get)
            {
                continue;
            }

            if (key.Length == 0 && !(operation.Kind == OperationKind.Put && SlotTable.TryDecode(batch[operation.Value]) is not null))
            {
                return RefusalReason.Malformed;
            }

            isWrittenTwice |= !written.Add(key.ToArray());
        }

        return isWrittenTwice ? RefusalReason.WrittenTwice : RefusalReason.None;
    }
}
