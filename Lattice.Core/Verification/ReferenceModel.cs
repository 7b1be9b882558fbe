using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Wire;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Verification;

/// <summary>
/// Second, simple implementation of the semantics in <c>docs/internals/wire-format.md</c>. It shares only encodings with
/// <see cref="StateMachine"/>. It reads stored records, never the cache, and each record once. Records that it has read or
/// changed shadow the stored ones until <see cref="Committed"/>.
/// </summary>
internal sealed class ReferenceModel
{
    private readonly uint _group;
    private readonly StateLimits _limits;
    private readonly SlotOwnership _slots;
    private readonly ModelSessions _sessions;
    private readonly ParsedCommand _command = new();
    private readonly ModelResultWriter _answer = new();

    // Records that the conditions, then the operations of the current command found, and whether the conditions hold.
    private readonly List<ModelRecord?> _visible = [];
    private readonly List<bool> _holding = [];

    private readonly ModelRecords _records;
    private readonly ModelRules _rules;
    private readonly ModelWrites _writes;
    private readonly ModelChanges _changes;
    private long _rewrittenBytes;
    private ulong _revision;
    private ulong _clockMs;
    private UInt128 _configurationHash;
    private UInt128 _difference;
    private long _answeredBytes;

    // Whether a node sent the current batch.
    private bool _isInternal;

    // The part of these bytes that repeats earlier results of the same session.
    private long _repeatedBytes;

    /// <summary>Starts from the stored state.</summary>
    public ReferenceModel(StateMachine state)
    {
        _group = state.Group;
        _limits = state.Limits;
        _slots = state.Slots.Copy();
        (_revision, _clockMs) = (state.Revision, state.ClockMs);
        _configurationHash = DigestTable.HashOf(_group, state.Configuration);
        _records = new ModelRecords(_group, _limits, state.Records, state.ExpiryFloorMs);
        _rules = new ModelRules(_limits, _slots, _command);
        _writes = new ModelWrites(_records, _command);
        _changes = new ModelChanges(_records, _slots);
        _changes.ReadTopics();
        _sessions = new ModelSessions(_group, _limits);
        _sessions.Load(state.Records);
    }

    public ModelEntry Execute(Entry entry)
    {
        _records.Begin();
        _difference = default;
        List<IReadOnlyList<ModelResult>> results = [];
        Configuration? members = null;
        if (entry.Kind == EntryKind.Configuration)
        {
            members = ConfigurationCodec.Decode(entry.Data.Span);
            UInt128 hash = DigestTable.HashOf(_group, members);
            _difference += hash - _configurationHash;
            _configurationHash = hash;
            ulong recoveredAtUs = ConfigurationCodec.RecoveredAt(entry.Data.Span);
            if (recoveredAtUs != 0)
            {
                // If the time is not above the current revision, the revision advances by 2^32 to 2^48.
                _revision = Math.Max(
                    recoveredAtUs,
                    _revision + (recoveredAtUs > _revision ? 0 : ((recoveredAtUs % 65_536) + 1) * 4_294_967_296)
                );
                _changes.RemoveTopics();
            }
        }
        else if (entry.Kind == EntryKind.Command && EntryPayload.TryDecode(entry.Data, out EntryPayload? payload))
        {
            _clockMs = Math.Max(_clockMs, payload.TimeMs);
            (_rules.Entry, _rewrittenBytes) = (payload.Rules, 0);
            _changes.Begin(payload.Rules);
            if (_slots.Table is not { Move: not null })
            {
                _records.RemoveExpired(_clockMs);
                _changes.Note(_revision, _clockMs);
            }

            _difference += _sessions.RemoveIdle(payload.SilentSince, _clockMs);
            for (int i = 0; i < payload.Batches.Count; i++)
            {
                results.Add(ExecuteBatch(payload.Batches[i], entry.Index, i));
            }

            _changes.End(ref _revision);
        }

        return new ModelEntry(_records.Effects, results, _revision, _clockMs, _difference + _records.DigestDifference, members);
    }

    /// <summary>The effects of the executed entries have been written to the state.</summary>
    public void Committed() => _records.Committed();

    private List<ModelResult> ExecuteBatch(ReadOnlyMemory<byte> batch, ulong index, int number)
    {
        (_answeredBytes, _repeatedBytes) = (0, 0);
        bool isSound = WriteBatchReader.TryOpen(batch.Span, _command, out WriteBatchReader reader, out int count);
        if (reader.IsInternal && !_rules.Entry.HasSystemRecords)
        {
            (isSound, count) = (false, 1);
        }

        var results = new List<ModelResult>(count);
        if (!isSound || !reader.IsSupportedBy(_rules.Entry))
        {
            for (int i = 0; i < count; i++)
            {
                results.Add(ModelResult.Refused(_revision, isSound ? RefusalReason.FeatureLevel : RefusalReason.Malformed));
            }

            return results;
        }

        _isInternal = reader.IsInternal;
        UInt128 removed = default;
        bool isOfLostHistory = _rules.Entry.RejectsLostSessions && reader.Began >= index;
        ModelSession? session =
            reader.Client == UInt128.Zero || isOfLostHistory
                ? null
                : _sessions.Begin(reader.Client, reader.Began, reader.Lowest, count, _clockMs, out removed);
        _difference += removed;
        if (session is null && reader.Client != UInt128.Zero)
        {
            for (int i = 0; i < count; i++)
            {
                results.Add(ModelResult.Refused(_revision, RefusalReason.SessionForgotten));
            }

            return results;
        }

        for (int i = 0; i < count; i++)
        {
            reader.TryRead(_command);
            results.Add(session is null || _command.Sequence == 0 ? ExecuteCommand(batch) : ExecuteOnce(session, _command.Sequence, batch));
        }

        if (session is not null)
        {
            _difference += _sessions.End(session, _clockMs, index, number);
        }

        return results;
    }

    private ModelResult ExecuteOnce(ModelSession session, ulong sequence, ReadOnlyMemory<byte> batch)
    {
        if (sequence < session.Lowest)
        {
            return ModelResult.Refused(_revision, RefusalReason.Forgotten);
        }

        if (session.Find(sequence) is { } first)
        {
            bool fits = _repeatedBytes + first.Length <= _limits.MaxRepeatedBytes;
            _repeatedBytes += fits ? first.Length : 0;
            return fits ? first : ModelResult.Refused(_revision, RefusalReason.TransactionTooLarge);
        }

        if (session.Count >= _limits.MaxOutstandingPerSession || session.Bytes + session.RowLength >= _limits.MaxSessionResultBytes)
        {
            return ModelResult.Refused(_revision, RefusalReason.TooManyOutstanding);
        }

        ModelResult result = ExecuteCommand(batch);
        if (result.Code == RefusalReason.None)
        {
            session.Remember(sequence, result);
        }

        return result;
    }

    private ModelResult ExecuteCommand(ReadOnlyMemory<byte> batch)
    {
        RefusalReason refusal = _rules.WhyRefused(batch.Span, _isInternal);
        if (refusal != RefusalReason.None)
        {
            return ModelResult.Refused(_revision, refusal);
        }

        if (_command.Phase is TransactionPhase.Commit or TransactionPhase.Abort)
        {
            return Resolve(batch);
        }

        if (_command.Phase == TransactionPhase.Decide && IfVisible(_writes.FindTicket()) is null)
        {
            _answer.Begin();
            return ModelResult.Answered(CommandStatus.ConditionFailed, _revision, 0, _answer);
        }

        if (!_isInternal && _writes.MustWait(batch.Span, _clockMs))
        {
            return ModelResult.Refused(_revision, RefusalReason.Busy);
        }

        _visible.Clear();
        _holding.Clear();
        long size = 0;
        foreach (ParsedCondition condition in _command.Conditions)
        {
            ModelRecord? record = IfVisible(_records.Find(batch.Span[condition.Key]));
            _visible.Add(record);
            _holding.Add(
                condition.Kind switch
                {
                    ConditionKind.Absent => record is null,
                    ConditionKind.Exists => record is not null,
                    ConditionKind.RevisionEquals => record?.Revision == condition.Revision,
                    ConditionKind.ValueEquals => record?.ValueLength == batch.Span[condition.Value].Length
                        && _records.Whole(batch.Span[condition.Key], record)!.Value.Span.SequenceEqual(batch.Span[condition.Value]),
                    _ => throw new InvalidOperationException($"A condition of the unknown kind {condition.Kind} was decoded."),
                }
            );
            size += record?.ValueLength ?? 0;
        }

        return _holding.Contains(false) || _command.Phase == TransactionPhase.Inspect ? AnswerConditions(batch.Span, size) : Perform(batch);
    }

    private ModelResult Resolve(ReadOnlyMemory<byte> batch)
    {
        foreach ((Range key, ulong revision) in _command.StepKeys)
        {
            _revision = _writes.Resolve(batch[key], revision) && revision > _revision ? revision : _revision;
            _changes.Note(revision, _clockMs);
        }

        _answer.Begin();
        return ModelResult.Answered(CommandStatus.Done, _revision, 0, _answer);
    }

    private ModelResult AnswerConditions(ReadOnlySpan<byte> batch, long size)
    {
        if (!Answers(size))
        {
            return ModelResult.Refused(_revision, RefusalReason.TransactionTooLarge);
        }

        if (_command.Phase == TransactionPhase.Inspect)
        {
            _writes.Lock(batch, ++_revision);
        }

        _answer.Begin();
        for (int i = 0; i < _visible.Count; i++)
        {
            _answer.Condition(_holding[i], _records.Whole(batch[_command.Conditions[i].Key], _visible[i]));
        }

        return ModelResult.Answered(CommandStatus.ConditionFailed, _revision, _visible.Count, _answer);
    }

    private ModelResult Perform(ReadOnlyMemory<byte> batch)
    {
        _visible.Clear();
        HashSet<byte[]>? read = null;
        long size = 0;
        long rewritten = 0;
        bool changes = _command.Transaction != 0 || _command.StepKeys.Count != 0 || _command.DecidedKeys.Count != 0;
        foreach (ParsedOperation operation in _command.Operations)
        {
            ReadOnlySpan<byte> key = batch.Span[operation.Key];
            ModelRecord? found = IfVisible(_records.Find(key));
            if (operation.Kind == OperationKind.Increment && found?.ValueLength <= CounterValue.MaxLength)
            {
                found = _records.Whole(key, found);
            }

            _visible.Add(found);
            size += found?.ValueLength ?? 0;
            rewritten += operation.Kind == OperationKind.Expire ? found?.ValueLength ?? 0 : 0;
            changes |=
                operation.Kind == OperationKind.Delete
                    ? found is not null
                    : operation.Kind is not (OperationKind.Get or OperationKind.Expire);
            if (operation.Kind == OperationKind.Increment && ModelWrites.Sum(found, batch.Span[operation.Value]) is null)
            {
                return ModelResult.Refused(_revision, RefusalReason.NotACounter);
            }

            if (operation.Kind == OperationKind.Get)
            {
                read ??= new(ByteKeyComparer.Instance);
                read.Add(batch[operation.Key].ToArray());
            }
        }

        if (_isInternal && _slots.Table?.Move is { Role: SlotMoveRole.Target } move && !ModelCopy.Matches(move, _command, batch, _records))
        {
            return ModelResult.Refused(_revision, RefusalReason.Malformed);
        }

        if (rewritten != 0 && _rewrittenBytes >= StateLimits.MaxRewrittenBytes)
        {
            return ModelResult.Refused(_revision, RefusalReason.Busy);
        }

        if (read is not null && !Answers(size))
        {
            return ModelResult.Refused(_revision, RefusalReason.TransactionTooLarge);
        }

        _rewrittenBytes += rewritten;
        _revision += changes ? 1UL : 0UL;
        _revision = _command.DecidedKeys.Count == 0 ? _revision : Math.Max(_revision, _command.DecidedKeys.Max(key => key.Revision));
        _answer.Begin();
        for (int i = 0; i < _visible.Count; i++)
        {
            ParsedOperation operation = _command.Operations[i];
            ReadOnlyMemory<byte> key = batch[operation.Key];
            bool isRead = operation.Kind == OperationKind.Increment || read?.Contains(key.ToArray()) == true;
            _answer.Record(isRead ? _records.Whole(key.Span, _visible[i]) : _visible[i], isRead);
            bool seesExpired = _isInternal && operation.Kind == OperationKind.Delete;
            _writes.Perform(operation, batch, seesExpired ? _records.Find(key.Span) : _visible[i], _revision, _clockMs);
        }

        _writes.Release(batch, _revision);
        _writes.Lock(batch.Span, _revision);
        _writes.Decide(batch, _revision);
        _changes.Note(_revision, _clockMs);
        if (_isInternal)
        {
            _changes.ReadTopics();
        }

        var result = ModelResult.Answered(CommandStatus.Done, _revision, _visible.Count, _answer);
        if (_isInternal && SlotTable.WrittenBy(_command, batch.Span) is { } table)
        {
            _changes.NoteTable(table);
            _slots.Table = table;
            (_clockMs, _revision) = (Math.Max(_clockMs, table.ClockMs), Math.Max(_revision, table.Revision));
        }

        return result;
    }

    private bool Answers(long size)
    {
        bool fits = _answeredBytes + size <= _limits.MaxResultBytes;
        _answeredBytes += fits ? size : 0;
        return fits;
    }

    private ModelRecord? IfVisible(ModelRecord? record) =>
        record is not null && record.ExpiryMs != 0 && record.ExpiryMs <= _clockMs ? null : record;
}
