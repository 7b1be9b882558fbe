using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Text;
using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.Divergences;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Upgrade;
using Lattice.Core.Verification;
using Lattice.Core.Wire;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Tests.Verification;

/// <summary>
/// Runs a generated history on a state machine. Like a replica, it checks every entry against the reference model before the
/// commit. It also records which features were used, to detect histories that test nothing.
/// </summary>
internal sealed class HistoryPlayer : IDisposable
{
    public const uint Group = 7;

    private static readonly byte[][] Keys =
    [
        .. Names().Select(Encoding.ASCII.GetBytes),
        SystemKeys.Lease(1),
        SystemKeys.Attachment(1, "{u}"u8),
        SystemKeys.Transaction(1),
        SystemKeys.Barrier,
        SystemKeys.Intent("{t}1"u8),
    ];
    private static readonly byte[][] Values =
    [
        [],
        "a"u8.ToArray(),
        "bb"u8.ToArray(),
        "cccc"u8.ToArray(),
        "dddddd"u8.ToArray(),
        [.. Enumerable.Repeat((byte)'e', RecordRows.LargeValueBytes)],
    ];

    // The slot of this key belongs to another group.
    private static readonly int ForeignSlot = SlotHash.SlotOf(Keys[HistoryGenerator.OrdinaryKeys + 1]);

    private readonly GeneratedHistory _history;
    private readonly Client[] _clients = [.. Enumerable.Range(0, HistoryGenerator.Clients + 1).Select(_ => new Client())];
    private MemoryEngine _engine = new();
    private MemoryEngine _standby = new();
    private ulong _timeMs = 1_000;

    public HistoryPlayer(GeneratedHistory history)
    {
        _history = history;
        Machine = Open();
        Verifier = new ExecutionVerifier(Machine);
    }

    public StateMachine Machine { get; private set; }

    public ExecutionVerifier Verifier { get; private set; }

    public MemoryEngine Engine => _engine;

    /// <summary>The features that the history used.</summary>
    public HashSet<string> Seen { get; } = new(StringComparer.Ordinal);

    private sealed class Client
    {
        public ulong Began { get; set; }

        public ulong Last { get; set; }

        public ulong Lowest { get; set; }
    }

    /// <summary>Runs the whole history and checks the resulting state.</summary>
    /// <exception cref="StateDivergenceException">State machine and reference model differ.</exception>
    public void Play()
    {
        foreach (GeneratedStep step in _history.Steps)
        {
            Play(step);
        }

        CheckState();
    }

    /// <summary>Creates the entries of a step as a leader would.</summary>
    public List<Entry> Entries(GeneratedStep step)
    {
        var entries = new List<Entry>();
        foreach (GeneratedEntry generated in step.Entries)
        {
            _timeMs = (ulong)Math.Max(0, (long)_timeMs + generated.PauseMs);
            ulong index = Machine.Applied.Index + (ulong)entries.Count + 1;
            entries.Add(
                generated.Kind switch
                {
                    GeneratedEntryKind.Noop => new Entry(index, 1, EntryKind.Noop, default),
                    GeneratedEntryKind.ClockAlone => new Entry(
                        index,
                        1,
                        EntryKind.Command,
                        EntryPayload.Encode(_timeMs, [], LevelOf(index), SilentSince(generated, index))
                    ),
                    GeneratedEntryKind.Configuration => new Entry(
                        index,
                        1,
                        EntryKind.Configuration,
                        ConfigurationCodec.Encode(
                            Members(generated.Batches.Length),
                            takesEffectWhenAppended: index % 2 == 0,
                            recoveredAtUs: index % 2 == 0 ? _timeMs : 0
                        )
                    ),
                    GeneratedEntryKind.Undecodable => new Entry(index, 1, EntryKind.Command, Payload(generated, index).AsMemory(0, 12)),
                    _ => new Entry(index, 1, EntryKind.Command, Payload(generated, index)),
                }
            );
        }

        return entries;
    }

    /// <summary>Checks that the rows match the stored digest, and that a state machine loaded from them is equal.</summary>
    public void CheckState()
    {
        using GroupSnapshot view = Machine.OpenSnapshot();
        StateCheck.Run(view, DivergencePhase.Scrub);
        StateMachine loaded = Open();
        if (
            loaded.Digest != Machine.Digest
            || loaded.Applied != Machine.Applied
            || loaded.Revision != Machine.Revision
            || loaded.ClockMs != Machine.ClockMs
            || loaded.SessionCount != Machine.SessionCount
        )
        {
            throw new InvalidOperationException("A state that is loaded is not the one that was written.");
        }
    }

    public void Dispose()
    {
        _engine.Dispose();
        _standby.Dispose();
    }

    private void Play(GeneratedStep step)
    {
        Seen.Add($"around: {step.Around}");
        switch (step.Around)
        {
            case Around.Restart:
                Machine = Open();
                Verifier = new ExecutionVerifier(Machine);
                break;
            case Around.ModelBeginsAnew:
                Verifier.Reset();
                break;
            case Around.SnapshotToAnotherNode when Machine.Applied.Index > 0:
                MoveBySnapshot();
                break;
            default:
                break;
        }

        List<Entry> entries = Entries(step);
        int sessions = Machine.SessionCount;
        ExecutedEntries executed = Machine.Execute(entries);
        if (Machine.SessionCount < sessions)
        {
            Seen.Add("a session was forgotten");
        }

        Verifier.Check(entries, executed);
        if (step.Around == Around.ExecutedAside)
        {
            CheckSame(executed, Machine.ExecuteAgain(entries));
        }

        if (step.Around == Around.FullDisk)
        {
            _engine.IsFull = true;
            Refused(executed);
            _engine.IsFull = false;

            // The replica retries with the next tick.
            executed = Machine.Execute(entries);
            Verifier.Check(entries, executed);
        }

        Note(executed);
        Machine.Commit(executed);
        Verifier.Committed();
    }

    private void Refused(ExecutedEntries executed)
    {
        try
        {
            Machine.Commit(executed);
            throw new InvalidOperationException("A batch was written to a full disk.");
        }
        catch (DiskFullException)
        {
            Seen.Add("a commit had to wait");
        }
    }

    private void MoveBySnapshot()
    {
        (_engine, _standby) = (_standby, _engine);
        StateMachine behind = Open();
        State.SnapshotTests.Install(Machine, behind);
        if (behind.Digest != Machine.Digest)
        {
            throw new InvalidOperationException("A snapshot does not bring the digest of the state that it was made of.");
        }

        Machine = behind;
        Verifier = new ExecutionVerifier(Machine);
    }

    private static void CheckSame(ExecutedEntries executed, ExecutedEntries again)
    {
        for (int i = 0; i < executed.Entries.Count; i++)
        {
            bool same =
                executed.Entries[i].Digest == again.Entries[i].Digest
                && executed.Entries[i].BatchResults.Count == again.Entries[i].BatchResults.Count
                && executed.Entries[i].BatchResults.Zip(again.Entries[i].BatchResults).All(r => r.First.Span.SequenceEqual(r.Second.Span));
            if (!same)
            {
                throw new InvalidOperationException($"Entry {executed.Entries[i].Index} does something else when it is executed aside.");
            }
        }
    }

    private void Note(ExecutedEntries executed)
    {
        foreach (CommandResult result in executed.Entries.SelectMany(e => e.BatchResults).SelectMany(r => WriteBatch.DecodeResults(r)))
        {
            Seen.Add(result.Status == CommandStatus.Refused ? $"refused: {result.Reason}" : $"{result.Status}");
        }

        foreach (Effect effect in executed.Effects)
        {
            string what =
                effect.After.Exists ? "put"
                : effect.Before.VisibleAt(executed.ClockMs).Exists ? "deleted"
                : "expired";
            Seen.Add(effect.Before.Exists ? $"effect: {what}, was there" : $"effect: {what}");
            Seen.Add($"{SystemKeys.KindOf(effect.Key.Span)}: {what}");
            if (effect.Key.Span.SequenceEqual(SystemKeys.Transaction(TransactionIds.Numbered(1, 1))))
            {
                Seen.Add("a decision");
            }

            if (!effect.Before.IsWhole)
            {
                Seen.Add("effect: large value not read");
            }
        }

        if (Machine.SessionCount > 0)
        {
            Seen.Add("sessions");
        }
    }

    private StateMachine Open() =>
        new(_engine, Group, _history.Limits, new RecordCache(_history.CacheSize), new HeadTable(1 << 20, seed: 1), slot =>
            slot != ForeignSlot
        );

    private byte[] Payload(GeneratedEntry entry, ulong index) =>
        EntryPayload.Encode(
            _timeMs,
            [.. entry.Batches.Select(b => (ReadOnlyMemory<byte>)Encode(b, index))],
            LevelOf(index),
            SilentSince(entry, index)
        );

    // The cluster runs two versions until its feature level is raised.
    private static int LevelOf(ulong index) =>
        index < 8 ? FeatureLevels.First
        : index < 12 ? 2
        : index < 15 ? 3
        : 5;

    private static ulong SilentSince(GeneratedEntry entry, ulong index) => entry.Silence == 0 ? 0 : Before(index, (ulong)entry.Silence);

    private byte[] Encode(GeneratedBatch generated, ulong index)
    {
        Client client = _clients[generated.Client];

        // Some sessions began in an abandoned history in which the group's index was higher.
        ulong ahead = generated.Lowest == LowestChoice.NothingBelowTheFuture ? 20UL : 0;
        client.Began = generated.BeginsSession ? Machine.Applied.Index + ahead : client.Began;
        client.Lowest = generated.Lowest switch
        {
            LowestChoice.Nothing => client.Last + 1,
            LowestChoice.Everything => 0,
            LowestChoice.LastTwo => Before(client.Last, 1),
            LowestChoice.LastSix => Before(client.Last, 5),
            LowestChoice.NothingBelowTheFuture => client.Last + 5,
            _ => client.Lowest,
        };
        var batch = new WriteBatchBuilder(
            generated.Client == 0 || generated.IsInternal ? UInt128.Zero : WriteBatchBuilder.Session(client.Began, (ulong)generated.Client),
            client.Lowest
        );

        // Clients begin to send newer commands one entry before the level allows them.
        bool isExtended = !generated.IsInternal && LevelOf(index + 1) >= 3;
        foreach (GeneratedCommand command in generated.Commands)
        {
            TransactionStep? step = isExtended ? StepOf(command) : null;
            bool hasOperations = step is null or { Phase: <= TransactionPhase.Prepare, Keys: [] } or { Phase: TransactionPhase.Decide };
            if (step?.Phase == TransactionPhase.Decide && command.Sequence == SequenceChoice.Next)
            {
                // Other decisions find an earlier ticket, an expired one, or none.
                byte[] ticket = SystemKeys.Transaction(TransactionIds.TicketOf(step.Id));
                batch.Command(0, TransactionStep.Execute).Put(ticket, [], 30);
            }

            GeneratedCommand valid = command with
            {
                Conditions = step?.Phase is TransactionPhase.Commit or TransactionPhase.Abort ? [] : command.Conditions,
                Operations = [.. command.Operations.Where(o => hasOperations && (isExtended || o.Kind <= OperationKind.Get))],
            };
            Add(batch.Command(Sequence(client, command.Sequence), step), valid, generated.IsInternal);
        }

        if (generated.IsInternal)
        {
            batch.Command().Do(TopicTable.Empty.With("{t}1"u8[..generated.Client]).Store().Operations[0]);
        }

        byte[] bytes = batch.Build();
        bytes[0] = generated.IsInternal ? WriteBatch.InternalVersion : bytes[0];
        return Damaged(bytes, generated.Damage);
    }

    private TransactionStep? StepOf(GeneratedCommand command)
    {
        if (command.Phase == TransactionPhase.Decide)
        {
            // Some only read, and some need a higher revision than the group has.
            IEnumerable<ReadOnlyMemory<byte>> others = Keys.Take(command.Operations.Length % 3).Select(key => (ReadOnlyMemory<byte>)key);
            UInt128 decided = TransactionIds.Numbered(command.Transaction == 1 ? 1 : (UInt128)ForeignSlot, 1);
            return TransactionStep.Of(command.Phase, decided, others, Machine.Revision + (3 * (ulong)command.Conditions.Length));
        }

        IEnumerable<KeyRevision> keys =
            command.Phase >= TransactionPhase.Commit
                ? Keys[..HistoryGenerator.OrdinaryKeys].Select(key => new KeyRevision(key, Machine.Revision + 2))
            : command is { Phase: <= TransactionPhase.Prepare, Operations: [{ Kind: OperationKind.Delete }, ..] }
                ? command.Operations.Select(o => new KeyRevision(Keys[o.Key], RevisionOf(Keys[o.Key])))
            : [];
        UInt128 id = command.Phase == TransactionPhase.Execute ? 0 : (UInt128)command.Transaction;
        return command.Phase == TransactionPhase.None ? null : new TransactionStep(command.Phase, id, [.. keys]);
    }

    private static ulong Sequence(Client client, SequenceChoice choice) =>
        choice switch
        {
            SequenceChoice.None => 0,
            SequenceChoice.Last => client.Last,
            SequenceChoice.SecondToLast => Before(client.Last, 1),
            SequenceChoice.SixthToLast => Before(client.Last, 5),
            SequenceChoice.BelowLowest => Before(client.Lowest, 1),
            SequenceChoice.FarAhead => client.Last += 9,
            _ => ++client.Last,
        };

    private static ulong Before(ulong sequence, ulong by) => sequence > by ? sequence - by : 0;

    private void Add(WriteBatchBuilder batch, GeneratedCommand command, bool isInternal)
    {
        foreach (GeneratedCondition condition in command.Conditions)
        {
            byte[] key = Keys[condition.Key];
            _ = condition.Kind switch
            {
                ConditionKind.RevisionEquals => batch.IfRevision(key, Before(RevisionOf(key), (ulong)condition.RevisionsBack)),
                ConditionKind.Absent => batch.IfAbsent(key),
                ConditionKind.ValueEquals => batch.IfValue(key, Values[condition.Value]),
                _ => batch.IfExists(key),
            };
        }

        foreach (GeneratedOperation operation in command.Operations)
        {
            byte[] key = Keys[operation.Key];
            _ = operation.Kind switch
            {
                OperationKind.Put when isInternal => batch.Do(Internal(key, operation)),
                OperationKind.Put => batch.Put(key, Values[operation.Value], operation.TimeToLiveMs),
                OperationKind.Delete => batch.Delete(key),
                OperationKind.Increment => batch.Do(
                    new Operation(operation.Kind, key, BitConverter.GetBytes((operation.Value - 2L) << 62), operation.TimeToLiveMs)
                ),
                OperationKind.Expire => batch.Do(new Operation(operation.Kind, key, default, operation.TimeToLiveMs)),
                _ => batch.Get(key),
            };
        }
    }

    /// <summary>An operation that only nodes may send: it changes the slot table, or writes a record of another group.</summary>
    private Operation Internal(byte[] key, GeneratedOperation operation)
    {
        if (operation.Value < 2)
        {
            SlotSet owned = SlotSet.Of(slot => (slot == SlotHash.SlotOf(Keys[0])) == (operation.Value == 0));
            var table = new SlotTable
            {
                Owned = owned,
                HasLeftovers = operation.TimeToLiveMs == 0,
                ClockMs = operation.TimeToLiveMs < 100 ? _timeMs + operation.TimeToLiveMs : 0,
                Revision = operation.TimeToLiveMs % 50,
            };
            Seen.Add("a slot table");
            return Operation.Put(default, table.Encode());
        }

        Seen.Add("an imported record");
        ulong expiry = operation.TimeToLiveMs is 0 or > 1_000 ? 0 : _timeMs + operation.TimeToLiveMs - 40;
        return Operation.ImportRecord(key, Values[operation.Value], operation.TimeToLiveMs % 20, expiry);
    }

    private ulong RevisionOf(byte[] key) => Machine.Records.ReadStored(key) is { } row ? new RowView(row).Revision : 0;

    private static byte[] Damaged(byte[] batch, Damage damage)
    {
        switch (damage)
        {
            case Damage.LastByteMissing:
                return batch[..^1];
            case Damage.ByteTooMany:
                return [.. batch, 0];
            case Damage.OtherVersion:
                batch[0] += 2;
                return batch;
            case Damage.CountTooHigh:
                BinaryPrimitives.WriteUInt32LittleEndian(batch.AsSpan(WriteBatch.HeaderBytes - 4), 5);
                return batch;
            case Damage.UnknownKind when batch.Length > WriteBatch.HeaderBytes + 9 && batch[WriteBatch.HeaderBytes + 8] > 0:
                batch[WriteBatch.HeaderBytes + 9] = 9;
                return batch;
            case Damage.Empty:
                return [];
            default:
                return batch;
        }
    }

    private static Configuration Members(int count) =>
        new()
        {
            ClusterId = 5,
            Voters = [.. Enumerable.Range(1, count)],
            Incarnations = Enumerable.Range(1, count).ToImmutableSortedDictionary(n => n, n => (ulong)n * 11),
        };

    private static IEnumerable<string> Names() =>
        [.. Enumerable.Range(1, HistoryGenerator.OrdinaryKeys - 1).Select(k => $"{{t}}{k}"), "{t}at6", "{u}", "{x}", "", "{t}long"];
}
