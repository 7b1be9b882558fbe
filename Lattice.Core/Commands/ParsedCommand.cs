using Lattice.Core.Storage;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Commands;

/// <summary>A condition. The ranges refer to the batch.</summary>
internal struct ParsedCondition
{
    public ConditionKind Kind;
    public Range Key;
    public Range Value;
    public ulong Revision;

    /// <summary>The record, if it exists and has not expired. Set during execution.</summary>
    public StateRecord Found;

    public bool Held;
}

/// <summary>An operation. The ranges refer to the batch.</summary>
internal struct ParsedOperation
{
    public OperationKind Kind;
    public Range Key;
    public Range Value;
    public ulong TimeToLiveMs;

    /// <summary>Revision of an imported record.</summary>
    public ulong Revision;

    /// <summary>Expiry of an imported record; 0 if it never expires.</summary>
    public ulong ExpiryMs;

    /// <summary>The record in the state, even if it has expired. Set during execution.</summary>
    public StateRecord Stored;

    /// <summary>New value of a counter. Set during execution.</summary>
    public long Sum;
}

/// <summary>One command of a write batch. Reused for all commands of a group, so that parsing allocates nothing.</summary>
internal sealed class ParsedCommand
{
    public ulong Sequence { get; set; }

    /// <summary>Role in a transaction over slots (<see cref="TransactionStep"/>).</summary>
    public TransactionPhase Phase { get; set; }

    /// <summary>The transaction whose intents the command writes or resolves; 0 if it uses the records themselves.</summary>
    public UInt128 Transaction { get; set; }

    /// <summary>The transaction that the command decides; 0: none. Its own part then is like a transaction within one group.</summary>
    public UInt128 Decided { get; set; }

    /// <summary>The keys that the decided transaction has locked in other groups, with the lowest revision that they may get.</summary>
    public List<(Range Key, ulong Revision)> DecidedKeys { get; } = [];

    /// <inheritdoc cref="TransactionStep.Keys"/>
    public List<(Range Key, ulong Revision)> StepKeys { get; } = [];

    public int ConditionCount { get; private set; }

    public int OperationCount { get; private set; }

    private ParsedCondition[] _conditions = new ParsedCondition[4];
    private ParsedOperation[] _operations = new ParsedOperation[4];

    public Span<ParsedCondition> Conditions => _conditions.AsSpan(0, ConditionCount);

    public Span<ParsedOperation> Operations => _operations.AsSpan(0, OperationCount);

    /// <summary>Empties the command and releases the records that it refers to.</summary>
    public void Clear()
    {
        Conditions.Clear();
        Operations.Clear();
        ConditionCount = 0;
        OperationCount = 0;
        (Phase, Transaction, Decided) = (TransactionPhase.None, 0, 0);
        DecidedKeys.Clear();
        StepKeys.Clear();
    }

    /// <summary>All keys in this group, including duplicates: those of the conditions, the operations and the step.</summary>
    public IEnumerable<Range> Keys() =>
        _conditions
            .Take(ConditionCount)
            .Select(c => c.Key)
            .Concat(_operations.Take(OperationCount).Select(o => o.Key))
            .Concat(StepKeys.Select(k => k.Key));

    public ref ParsedCondition AddCondition()
    {
        if (ConditionCount == _conditions.Length)
        {
            Array.Resize(ref _conditions, 2 * _conditions.Length);
        }

        return ref _conditions[ConditionCount++];
    }

    public ref ParsedOperation AddOperation()
    {
        if (OperationCount == _operations.Length)
        {
            Array.Resize(ref _operations, 2 * _operations.Length);
        }

        return ref _operations[OperationCount++];
    }
}
