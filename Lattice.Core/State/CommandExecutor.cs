using Lattice.Core.Commands;
using Lattice.Core.Storage;
using Lattice.Core.Upgrade;
using Lattice.Core.Wire;
using Lattice.Grains.Requests;
using Lattice.Protocol;

namespace Lattice.Core.State;

/// <summary>
/// Executes write batches: stages the changes in <see cref="UncommittedRecords"/> and <see cref="SessionTable"/>, and encodes the
/// results for the clients. Deterministic: the outcome depends on the state and the entry alone.
/// </summary>
internal sealed class CommandExecutor(
    StateLimits limits,
    SlotOwnership slots,
    UncommittedRecords records,
    ExpiryIndex expiries,
    SessionTable sessions
)
{
    private readonly CommandRules _rules = new(limits, slots);
    private readonly ParsedCommand _command = new();
    private readonly WireWriter _results = new(1024);

    // Feature level of the current entry. The outcome depends on it, never on the version of the binary.
    private int _level;

    // Whether a node sent the current batch.
    private bool _isInternal;

    // Bytes of records in the result of the current batch.
    private long _answered;

    // Bytes of remembered results in it.
    private long _repeated;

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
    public void SkipUsedRevisions(ulong timeUs) => Revision = timeUs > Revision ? timeUs : Revision + (((timeUs & 0xFFFF) + 1) << 32);

    /// <summary>
    /// Begins an entry: advances the clock, and removes expired records and the sessions that the leader found idle for too long.
    /// </summary>
    public void Begin(EntryPayload entry)
    {
        _level = entry.Level;
        ClockMs = Math.Max(ClockMs, entry.TimeMs);
        expiries.Expire(ClockMs, limits.MaxExpiriesPerEntry, records);
        sessions.RemoveIdle(entry.SilentSince, ClockMs);
    }

    /// <summary>Executes a write batch; returns its result.</summary>
    /// <param name="batch">The batch as the client sent it.</param>
    /// <param name="index">Index of the entry.</param>
    /// <param name="ordinal">Number of the batch in the entry.</param>
    public byte[] Execute(ReadOnlySpan<byte> batch, ulong index, int ordinal)
    {
        _results.Clear();
        (_answered, _repeated) = (0, 0);
        bool wellFormed = WriteBatchReader.TryOpen(batch, _command, out WriteBatchReader reader, out int count);
        if (reader.IsInternal && _level < FeatureLevels.SlotMoves)
        {
            // Earlier versions do not know the format of the batch.
            (wellFormed, count) = (false, 1);
        }

        _isInternal = wellFormed && reader.IsInternal;
        _results.U8(WriteBatch.Version);
        _results.U32((uint)count);
        if (!wellFormed)
        {
            RefuseAll(
                count,
                RefusalReason.Malformed,
                "The write batch is malformed, so none of its commands was executed. Check whether the client is newer than the cluster."
            );
        }
        else if (reader.Client == UInt128.Zero)
        {
            for (int i = 0; i < count; i++)
            {
                reader.TryRead(_command);
                Execute(batch);
            }
        }
        else
        {
            ExecuteInSession(batch, ref reader, index, ordinal);
        }

        _command.Clear();
        return _results.ToArray();
    }

    private void ExecuteInSession(ReadOnlySpan<byte> batch, ref WriteBatchReader reader, ulong index, int ordinal)
    {
        if (sessions.MayBeRemoved(reader.Client, reader.Began))
        {
            RefuseAll(
                reader.Count,
                RefusalReason.SessionForgotten,
                $"This session may have expired: it began at entry {reader.Began}, and idle sessions last seen up "
                    + $"to entry {sessions.LastRemovedActivity} were removed. The command was not executed now, but may have been "
                    + "before. Begin a new session, and repeat only commands that were never sent."
            );
            return;
        }

        if (_level >= FeatureLevels.UniqueRevisions && reader.Began >= index)
        {
            RefuseAll(
                reader.Count,
                RefusalReason.SessionForgotten,
                $"This session began at entry {reader.Began}, which the group has not reached: the cluster was "
                    + "restored from a backup since, or recovered without a majority. The later writes of the session "
                    + "are lost. Begin a new session."
            );
            return;
        }

        Session session = sessions.BeginBatch(reader.Client, reader.Lowest, index, ordinal, ClockMs);
        for (int i = 0; i < reader.Count; i++)
        {
            reader.TryRead(_command);
            ulong sequence = _command.Sequence;
            if (sequence == 0)
            {
                Execute(batch);
            }
            else if (sequence < session.Lowest)
            {
                Refuse(
                    RefusalReason.Forgotten,
                    $"The session no longer waits for sequences below {session.Lowest}, so it is unknown whether "
                        + $"sequence {sequence} was executed."
                );
            }
            else if (session.TryFind(sequence, out RememberedResult remembered))
            {
                WriteRemembered(sequence, remembered);
            }
            else if (!sessions.HasRoom(session))
            {
                Refuse(
                    RefusalReason.TooManyOutstanding,
                    $"The session has {session.Outstanding} unacknowledged results of {session.Bytes} bytes; the "
                        + $"limits are {limits.MaxOutstandingPerSession} results and "
                        + $"{limits.MaxSessionResultBytes} bytes. Raise the lowest sequence "
                        + "that it waits for."
                );
            }
            else
            {
                int start = _results.Length;

                // A refused command changed nothing, so a retry may execute it, and may succeed.
                if (Execute(batch))
                {
                    sessions.Remember(session, sequence, _results.Written[start..]);
                }
            }
        }

        sessions.EndBatch(session);
    }

    /// <summary>Answers a retried command with its remembered result.</summary>
    private void WriteRemembered(ulong sequence, RememberedResult first)
    {
        if (_repeated + first.Length > limits.MaxRepeatedBytes)
        {
            Refuse(
                RefusalReason.TransactionTooLarge,
                $"The batch requests the result of sequence {sequence} again, after {_repeated} bytes of remembered "
                    + "results. Request each result once."
            );
            return;
        }

        _repeated += first.Length;
        _results.Raw(sessions.Recall(first));
    }

    /// <summary>Executes the parsed command; returns false if it was refused.</summary>
    private bool Execute(ReadOnlySpan<byte> batch)
    {
        (RefusalReason code, string message) = _isInternal ? CommandRules.CheckInternal(_command, batch) : _rules.Check(_command, batch);
        if (code != RefusalReason.None)
        {
            Refuse(code, message);
            return false;
        }

        return CheckConditions(batch) ? ExecuteOperations(batch) : WriteFailedConditions(batch);
    }

    private bool CheckConditions(ReadOnlySpan<byte> batch)
    {
        bool all = true;
        foreach (ref ParsedCondition condition in _command.Conditions)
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

    private bool WriteFailedConditions(ReadOnlySpan<byte> batch)
    {
        long size = 0;
        foreach (ref readonly ParsedCondition condition in _command.Conditions)
        {
            size += condition.Found.ValueLength;
        }

        if (!FitsAnswer(size))
        {
            return false;
        }

        _results.U8((byte)CommandStatus.ConditionFailed);
        _results.U64(Revision);
        _results.U8((byte)_command.ConditionCount);
        foreach (ref readonly ParsedCondition condition in _command.Conditions)
        {
            _results.U8(condition.Held ? (byte)1 : (byte)0);
            WriteResult.WriteRecord(_results, records.Whole(batch[condition.Key], condition.Found), withValue: true);
        }

        return true;
    }

    private bool ExecuteOperations(ReadOnlySpan<byte> batch)
    {
        long size = 0;
        bool writes = false;
        bool reads = false;
        foreach (ref ParsedOperation operation in _command.Operations)
        {
            // Each operation sees the records as they were before the command, so all are read before any is changed.
            operation.Stored = records.Read(batch[operation.Key]);
            bool found = operation.Stored.VisibleAt(ClockMs).Exists;
            reads |= operation.Kind == OperationKind.Get;
            writes |= operation.Kind is OperationKind.Put or Operation.Import || (operation.Kind == OperationKind.Delete && found);
            size += found ? operation.Stored.ValueLength : 0;
        }

        if (_isInternal && !CopyDigest.Matches(slots.Table, _command, batch, records.Whole))
        {
            Refuse(RefusalReason.Malformed, CopyDigest.Mismatch);
            return false;
        }

        if (reads && !FitsAnswer(size))
        {
            return false;
        }

        if (writes)
        {
            Revision++;
        }

        _results.U8((byte)CommandStatus.Done);
        _results.U64(Revision);
        _results.U8((byte)_command.OperationCount);
        foreach (ref readonly ParsedOperation operation in _command.Operations)
        {
            StateRecord found = operation.Stored.VisibleAt(ClockMs);
            bool withValue = reads && IsRead(batch, operation.Key);
            WriteResult.WriteRecord(_results, withValue ? records.Whole(batch[operation.Key], found) : found, withValue);
            if (operation.Kind == OperationKind.Put)
            {
                Put(batch[operation.Key].ToArray(), operation.Stored, batch[operation.Value], operation.TimeToLiveMs);
            }
            else if (operation.Kind == Operation.Import)
            {
                Import(batch[operation.Key].ToArray(), operation.Stored, batch[operation.Value], operation.Revision, operation.ExpiryMs);
            }
            else if (operation.Kind == OperationKind.Delete && found.Exists)
            {
                records.Remove(batch[operation.Key].ToArray(), operation.Stored);
            }
        }

        if (_isInternal && SlotTable.WrittenBy(_command, batch) is { } table)
        {
            slots.Table = table;
            ClockMs = Math.Max(ClockMs, table.ClockMs);
            Revision = Math.Max(Revision, table.Revision);
        }

        return true;
    }

    /// <summary>Writes a record of another group with its revision and expiry.</summary>
    private void Import(byte[] key, StateRecord before, ReadOnlySpan<byte> value, ulong revision, ulong expiryMs)
    {
        if (!StateRecord.IsExpired(expiryMs, ClockMs))
        {
            if (expiryMs != 0)
            {
                expiries.Added(expiryMs, key);
            }

            records.Put(key, before, revision, expiryMs, value);
        }
        else if (before.Exists)
        {
            // The expiry index has no rows before the group's clock.
            records.Remove(key, before);
        }
    }

    private void Put(byte[] key, StateRecord before, ReadOnlySpan<byte> value, ulong timeToLiveMs)
    {
        ulong expiry = 0;
        if (timeToLiveMs != 0)
        {
            expiry = timeToLiveMs > ulong.MaxValue - ClockMs ? ulong.MaxValue : ClockMs + timeToLiveMs;
            expiries.Added(expiry, key);
        }

        records.Put(key, before, Revision, expiry, value);
    }

    /// <summary>Whether the command reads the key. Only then do puts and deletes return the old value.</summary>
    private bool IsRead(ReadOnlySpan<byte> batch, Range key)
    {
        foreach (ref readonly ParsedOperation operation in _command.Operations)
        {
            if (operation.Kind == OperationKind.Get && batch[operation.Key].SequenceEqual(batch[key]))
            {
                return true;
            }
        }

        return false;
    }

    private bool FitsAnswer(long size)
    {
        if (_answered + size > limits.MaxResultBytes)
        {
            Refuse(
                RefusalReason.TransactionTooLarge,
                $"The command reads records of {size} bytes, after {_answered} bytes for earlier commands in the "
                    + $"batch; the limit is {limits.MaxResultBytes} bytes. Read less at a time."
            );
            return false;
        }

        _answered += size;
        return true;
    }

    private void Refuse(RefusalReason code, string message) => WriteResult.WriteRefusal(_results, Revision, code, message);

    private void RefuseAll(int count, RefusalReason code, string message)
    {
        for (int i = 0; i < count; i++)
        {
            Refuse(code, message);
        }
    }
}
