using System.Buffers.Binary;
using Lattice.Core.Upgrade;
using Lattice.Grains.Requests;
using Lattice.Protocol;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Commands;

/// <summary>Reads a write batch (<c>docs/internals/wire-format.md</c>) without copying it. The bytes are not trusted.</summary>
internal ref struct WriteBatchReader
{
    // Size of the shortest command: a sequence and two counts.
    private const int ShortestCommand = 8 + 1 + 1;

    // A commit advances the group's revision, whose highest bit marks large records in the state.
    private const ulong MaxRevision = 1UL << 62;

    private WireReader _reader;

    private WriteBatchReader(WireReader reader) => _reader = reader;

    /// <summary>Id of the client's session; 0 for none.</summary>
    public UInt128 Client { get; private set; }

    /// <summary>Index of an entry that the group had applied when the session began; part of the session's id.</summary>
    public ulong Began { get; private set; }

    /// <summary>Lowest sequence that the client still waits for.</summary>
    public ulong Lowest { get; private set; }

    /// <summary>Number of commands.</summary>
    public int Count { get; private set; }

    /// <summary>
    /// Whether a node sent the batch, so that it may move slots (<see cref="WriteBatch.InternalVersion"/>). It has no session.
    /// </summary>
    public bool IsInternal { get; private set; }

    /// <summary>Whether a command counts, sets an expiry, or is a step of a transaction.</summary>
    public bool HasSystemCommands { get; private set; }

    /// <summary>Whether a command decides a transaction.</summary>
    public bool HasDecisions { get; private set; }

    /// <summary>Offset of the next command.</summary>
    public readonly int Position => _reader.Position;

    /// <summary>Number of commands according to the header; 0 if the batch is too short to have one.</summary>
    public static uint CountOf(ReadOnlySpan<byte> batch) =>
        batch.Length < WriteBatch.HeaderBytes
            ? 0
            : BinaryPrimitives.ReadUInt32LittleEndian(batch[(WriteBatch.HeaderBytes - sizeof(uint))..]);

    /// <summary>Opens a batch and verifies the format of all commands.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="scratch">Used to parse the commands.</param>
    /// <param name="opened">Reads the commands.</param>
    /// <param name="count">
    /// Number of results to return. For a malformed batch, the number that its sender expects, as far as it can be read, and at
    /// least 1.
    /// </param>
    /// <returns>False if the batch is malformed.</returns>
    public static bool TryOpen(ReadOnlySpan<byte> batch, ParsedCommand scratch, out WriteBatchReader opened, out int count)
    {
        opened = default;
        count = 1;
        if (!TryReadHeader(batch, out WriteBatchReader first))
        {
            return false;
        }

        // Parses the whole batch before any command is executed, so that a truncated batch has no effect.
        WriteBatchReader check = first;
        count = Math.Max(1, first.Count);
        for (int i = 0; i < first.Count; i++)
        {
            if (!check.TryRead(scratch))
            {
                return false;
            }
        }

        if (!check._reader.AtEnd)
        {
            return false;
        }

        opened = first;
        (opened.HasSystemCommands, opened.HasDecisions) = (check.HasSystemCommands, check.HasDecisions);
        count = first.Count;
        return true;
    }

    /// <summary>Reads the next command; returns false if it is malformed.</summary>
    public bool TryRead(ParsedCommand command)
    {
        command.Clear();
        command.Sequence = _reader.U64();
        for (int i = _reader.U8(); i > 0; i--)
        {
            byte kind = _reader.U8();
            if (!(kind == TransactionStep.Marker ? TryReadStep(command) : TryReadCondition(kind, ref command.AddCondition())))
            {
                return false;
            }
        }

        for (int i = _reader.U8(); i > 0; i--)
        {
            if (!TryReadOperation(ref command.AddOperation()))
            {
                return false;
            }
        }

        return !_reader.Failed
            && command.Phase switch
            {
                TransactionPhase.Inspect => command.OperationCount + command.StepKeys.Count == 0,
                TransactionPhase.Commit or TransactionPhase.Abort => command.OperationCount + command.ConditionCount == 0,
                _ => command.OperationCount == 0 || command.StepKeys.Count == 0,
            };
    }

    /// <summary>Opens a batch without verifying its commands.</summary>
    public static bool TryReadHeader(ReadOnlySpan<byte> batch, out WriteBatchReader opened)
    {
        var header = new WireReader(batch);
        byte version = header.U8();
        UInt128 client = header.Id();
        ulong lowest = header.U64();
        uint count = header.U32();
        opened = default;
        bool isKnown = version == WriteBatch.Version || (version == WriteBatch.InternalVersion && client == UInt128.Zero);
        if (header.Failed || !isKnown || count > (uint)header.Remaining / ShortestCommand)
        {
            return false;
        }

        opened = new WriteBatchReader(header)
        {
            Client = client,
            Began = BinaryPrimitives.ReadUInt64LittleEndian(batch[1..]),
            Lowest = lowest,
            Count = (int)count,
            IsInternal = version == WriteBatch.InternalVersion,
        };
        return true;
    }

    public readonly bool IsSupportedBy(EntryRules rules) =>
        (rules.HasSystemRecords || !HasSystemCommands) && (rules.HasDecisions || !HasDecisions);

    private bool TryReadStep(ParsedCommand command)
    {
        bool isFirst = command is { Phase: TransactionPhase.None, ConditionCount: 0 };
        command.Phase = (TransactionPhase)_reader.U8();
        bool decides = command.Phase == TransactionPhase.Decide;
        (HasSystemCommands, HasDecisions) = (true, HasDecisions || decides);
        var id = new UInt128(_reader.U64(), _reader.U64());
        (command.Transaction, command.Decided) = decides ? (UInt128.Zero, id) : (id, UInt128.Zero);
        List<(Range Key, ulong Revision)> keys = decides ? command.DecidedKeys : command.StepKeys;
        int count = _reader.U16();
        for (int i = 0; i < count && !_reader.Failed; i++)
        {
            keys.Add((_reader.Bytes16(), _reader.U64()));
        }

        return isFirst
            && !IsInternal
            && !_reader.Failed
            && count <= TransactionStep.MaxKeys
            && command.Phase is >= TransactionPhase.Execute and <= TransactionPhase.Decide
            && (command.Phase == TransactionPhase.Execute) == (id == 0)
            && keys.TrueForAll(key => key.Revision < MaxRevision);
    }

    private bool TryReadCondition(byte kind, ref ParsedCondition condition)
    {
        condition.Kind = (ConditionKind)kind;
        condition.Key = _reader.Bytes16();
        switch (condition.Kind)
        {
            case ConditionKind.RevisionEquals:
                condition.Revision = _reader.U64();
                break;
            case ConditionKind.ValueEquals:
                condition.Value = _reader.Bytes32();
                break;
            case ConditionKind.Absent:
            case ConditionKind.Exists:
                break;
            default:
                return false;
        }

        return !_reader.Failed;
    }

    private bool TryReadOperation(ref ParsedOperation operation)
    {
        operation.Kind = (OperationKind)_reader.U8();
        operation.Key = _reader.Bytes16();
        switch (operation.Kind)
        {
            case OperationKind.Put:
                operation.Value = _reader.Bytes32();
                operation.TimeToLiveMs = _reader.U64();
                break;
            case OperationKind.Increment or OperationKind.Expire when !IsInternal:
                HasSystemCommands = true;
                operation.Value = _reader.Bytes32();
                operation.TimeToLiveMs = _reader.U64();
                int length = operation.Value.End.Value - operation.Value.Start.Value;
                return !_reader.Failed && length == (operation.Kind == OperationKind.Increment ? sizeof(long) : 0);
            case Operation.Import when IsInternal:
                operation.Value = _reader.Bytes32();
                operation.Revision = _reader.U64();
                operation.ExpiryMs = _reader.U64();
                break;
            case OperationKind.Delete:
            case OperationKind.Get:
                break;
            default:
                return false;
        }

        return !_reader.Failed;
    }
}
