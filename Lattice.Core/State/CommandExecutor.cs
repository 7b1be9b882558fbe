using System.Buffers.Binary;
using Lattice.Core.Commands;
using Lattice.Core.Storage;
using Lattice.Core.Upgrade;
using Lattice.Core.Wire;
using Lattice.Grains.Requests;
using Lattice.Protocol;
using Lattice.Protocol.Requests;

namespace Lattice.Core.State;

/// <summary>
/// Executes commands: stages the changes in <see cref="UncommittedRecords"/>, and encodes the results for the clients. Deterministic: the
/// outcome depends on the state and the entry alone.
/// </summary>
internal sealed class CommandExecutor(StateLimits limits, SlotOwnership slots, UncommittedRecords records, ExpiryIndex expiries)
{
    private readonly CommandRules _rules = new(limits, slots);
    private readonly RecordWriter _writer = new(records, expiries);
    private readonly ChangeRecorder _changes = new(records, slots);

    // Of the current entry. Locks and topics count at every level: a new leader may not know yet that the level was raised.
    private EntryRules _entryRules;

    // Whether a node sent the current batch.
    private bool _isInternal;

    // Bytes of records in the result of the current batch.
    private long _answered;

    // Bytes of values that the current entry has rewritten with another expiry.
    private long _rewritten;

    /// <summary>The result of the current batch.</summary>
    public WireWriter Results { get; } = new(1024);

    public ulong Revision { get; set; }

    public ulong ClockMs { get; private set; }

    /// <summary>The slots that the group owns after the executed entries.</summary>
    public SlotOwnership Slots => slots;

    /// <summary>Sets the revision and the clock from which execution continues.</summary>
    public void Resume(ulong revision, ulong clockMs) => (Revision, ClockMs) = (revision, clockMs);

    /// <summary>
    /// Called when the group was recovered, perhaps from a backup: revisions above its own may have been handed out. Continues
    /// above all of them. The microseconds since 1970 are higher, since a group makes fewer than a million writes per second. If
    /// a wrong clock made them lower, the revision advances by a random distance instead.
    /// </summary>
    public void Recover(ulong timeUs)
    {
        Revision = timeUs > Revision ? timeUs : Revision + (((timeUs & 0xFFFF) + 1) << 32);
        _changes.RemoveTopics();
    }

    /// <summary>Advances the clock, and removes expired records.</summary>
    public void BeginEntry(EntryPayload entry)
    {
        (_entryRules, _rewritten) = (entry.Rules, 0);
        ClockMs = Math.Max(ClockMs, entry.TimeMs);
        _changes.BeginEntry(entry.Rules);

        // During a move, two groups have a record. Only its owner may remove it, or watchers would see its expiry twice or never.
        if (slots.Table?.Move is null)
        {
            expiries.Expire(ClockMs, limits.MaxExpiriesPerEntry, records);
            _changes.Collect(Revision, ClockMs);
        }
    }

    public void EndEntry() => Revision = _changes.EndEntry(Revision);

    public void BeginBatch(bool isInternal)
    {
        Results.Clear();
        (_isInternal, _answered) = (isInternal, 0);
    }

    /// <summary>Executes a command; returns false if it was refused.</summary>
    public bool Execute(ParsedCommand command, ReadOnlySpan<byte> batch)
    {
        (RefusalReason code, string message) = _isInternal
            ? CommandRules.CheckInternal(command, batch)
            : _rules.Check(command, batch, _entryRules);
        if (code != RefusalReason.None)
        {
            return Refuse(code, message);
        }

        if (command.Phase is TransactionPhase.Commit or TransactionPhase.Abort)
        {
            Resolve(command, batch);
            return true;
        }

        if (command.Decided != 0 && !_writer.HasTicket(command.Decided, ClockMs))
        {
            BeginResult(CommandStatus.ConditionFailed, 0);
            return true;
        }

        if (!_isInternal && _writer.FindConflict(command, batch, ClockMs) is { } conflict)
        {
            return Refuse(RefusalReason.Busy, conflict);
        }

        return CheckConditions(command, batch) && command.Phase != TransactionPhase.Inspect
            ? ExecuteOperations(command, batch)
            : ReportConditions(command, batch);
    }

    /// <summary>Writes a refusal, and returns false.</summary>
    public bool Refuse(RefusalReason code, string message)
    {
        WriteResult.WriteRefusal(Results, Revision, code, message);
        return false;
    }

    /// <summary>Whether the command reads the key. Only then do puts and deletes return the old value.</summary>
    private static bool IsRead(ParsedCommand command, ReadOnlySpan<byte> batch, Range key)
    {
        foreach (ref readonly ParsedOperation operation in command.Operations)
        {
            if (operation.Kind == OperationKind.Get && batch[operation.Key].SequenceEqual(batch[key]))
            {
                return true;
            }
        }

        return false;
    }

    private static bool TryAdd(StateRecord counter, ReadOnlySpan<byte> amount, out long sum)
    {
        long before = 0;
        bool isNumber = !counter.Exists || (counter.IsWhole && CounterValue.TryParse(counter.ValueSpan, out before));
        long delta = BinaryPrimitives.ReadInt64LittleEndian(amount);
        sum = unchecked(before + delta);
        return isNumber && (sum < before) == (delta < 0);
    }

    private void Resolve(ParsedCommand command, ReadOnlySpan<byte> batch)
    {
        foreach ((Range key, ulong revision) in command.StepKeys)
        {
            if (_writer.Resolve(batch[key], command.Transaction, command.Phase == TransactionPhase.Commit ? revision : 0))
            {
                Revision = Math.Max(Revision, revision);
                _changes.Collect(revision, ClockMs);
            }
        }

        BeginResult(CommandStatus.Done, 0);
    }

    private bool CheckConditions(ParsedCommand command, ReadOnlySpan<byte> batch)
    {
        bool all = true;
        foreach (ref ParsedCondition condition in command.Conditions)
        {
            ReadOnlySpan<byte> key = batch[condition.Key];
            condition.Found = records.Read(key).VisibleAt(ClockMs);
            condition.Held = condition.Kind switch
            {
                ConditionKind.RevisionEquals => condition.Found.Exists && condition.Found.Revision == condition.Revision,
                ConditionKind.Absent => !condition.Found.Exists,
                ConditionKind.ValueEquals => condition.Found.Exists
                    && condition.Found.ValueLength == batch[condition.Value].Length
                    && records.Whole(key, condition.Found).ValueSpan.SequenceEqual(batch[condition.Value]),
                _ => condition.Found.Exists,
            };
            all &= condition.Held;
        }

        return all;
    }

    private bool ReportConditions(ParsedCommand command, ReadOnlySpan<byte> batch)
    {
        long size = 0;
        foreach (ref readonly ParsedCondition condition in command.Conditions)
        {
            size += condition.Found.ValueLength;
        }

        if (!FitsAnswer(size))
        {
            return false;
        }

        if (command.Phase == TransactionPhase.Inspect)
        {
            _writer.Write(command, batch, ++Revision, ClockMs, isInternal: false);
        }

        BeginResult(CommandStatus.ConditionFailed, command.ConditionCount);
        foreach (ref readonly ParsedCondition condition in command.Conditions)
        {
            Results.U8(condition.Held ? (byte)1 : (byte)0);
            WriteResult.WriteRecord(Results, records.Whole(batch[condition.Key], condition.Found), withValue: true);
        }

        return true;
    }

    private bool ExecuteOperations(ParsedCommand command, ReadOnlySpan<byte> batch)
    {
        long size = 0;
        long rewrites = 0;
        bool writes = command.Phase == TransactionPhase.Prepare || command.StepKeys.Count + command.DecidedKeys.Count > 0;
        bool reads = false;
        foreach (ref ParsedOperation operation in command.Operations)
        {
            // Each operation sees the records as they were before the command, so all are read before any is changed.
            operation.Stored = records.Read(batch[operation.Key]);
            if (operation is { Kind: OperationKind.Increment, Stored.ValueLength: <= CounterValue.MaxLength })
            {
                operation.Stored = records.Whole(batch[operation.Key], operation.Stored);
            }

            StateRecord found = operation.Stored.VisibleAt(ClockMs);
            reads |= operation.Kind == OperationKind.Get;
            writes |=
                operation.Kind is OperationKind.Put or OperationKind.Increment or Operation.Import
                || (operation.Kind == OperationKind.Delete && found.Exists);
            size += found.ValueLength;
            rewrites += operation.Kind == OperationKind.Expire ? found.ValueLength : 0;
            if (operation.Kind == OperationKind.Increment && !TryAdd(found, batch[operation.Value], out operation.Sum))
            {
                return Refuse(
                    RefusalReason.NotACounter,
                    $"The value of the key {CommandRules.Show(batch[operation.Key])} is not a 64-bit integer in decimal digits, or the "
                        + "increment would overflow it. Nothing was done. Put a number, or use another key."
                );
            }
        }

        if (_isInternal && !CopyDigest.Matches(slots.Table, command, batch, records.Whole))
        {
            return Refuse(RefusalReason.Malformed, CopyDigest.Mismatch);
        }

        if (rewrites > 0 && _rewritten >= StateLimits.MaxRewrittenBytes)
        {
            return Refuse(RefusalReason.Busy, "The group changes the expiry of many large records. Repeat the command.");
        }

        if (reads && !FitsAnswer(size))
        {
            return false;
        }

        _rewritten += rewrites;
        Revision += writes ? 1UL : 0UL;
        foreach ((_, ulong lowest) in command.DecidedKeys)
        {
            // All records of a transaction get one revision, which has to be new for the keys of the other groups too.
            Revision = Math.Max(Revision, lowest);
        }

        BeginResult(CommandStatus.Done, command.OperationCount);
        foreach (ref readonly ParsedOperation operation in command.Operations)
        {
            StateRecord found = operation.Stored.VisibleAt(ClockMs);
            bool withValue = operation.Kind == OperationKind.Increment || (reads && IsRead(command, batch, operation.Key));
            WriteResult.WriteRecord(Results, withValue ? records.Whole(batch[operation.Key], found) : found, withValue);
        }

        _writer.Write(command, batch, Revision, ClockMs, _isInternal);
        _changes.Collect(Revision, ClockMs);
        if (_isInternal)
        {
            ApplyTables(SlotTable.WrittenBy(command, batch));
        }

        return true;
    }

    private void ApplyTables(SlotTable? written)
    {
        _changes.ReloadTopics();
        if (written is not null)
        {
            _changes.CollectMove(written);
            slots.Table = written;
            ClockMs = Math.Max(ClockMs, written.ClockMs);
            Revision = Math.Max(Revision, written.Revision);
        }
    }

    private void BeginResult(CommandStatus status, int count)
    {
        Results.U8((byte)status);
        Results.U64(Revision);
        Results.U8((byte)count);
    }

    private bool FitsAnswer(long size)
    {
        if (_answered + size > limits.MaxResultBytes)
        {
            return Refuse(
                RefusalReason.TransactionTooLarge,
                $"The command reads records of {size} bytes, after {_answered} bytes for earlier commands in the "
                    + $"batch; the limit is {limits.MaxResultBytes} bytes. Read less at a time."
            );
        }

        _answered += size;
        return true;
    }
}
