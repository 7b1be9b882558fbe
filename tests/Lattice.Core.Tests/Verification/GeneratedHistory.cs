using System.Globalization;
using System.Text;
using CsCheck;
using Lattice.Core.Commands;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Tests.Verification;

/// <summary>A condition as numbers that shrink well; <see cref="HistoryPlayer"/> maps them to keys and values.</summary>
internal sealed record GeneratedCondition(ConditionKind Kind, int Key, int Value, int RevisionsBack);

internal sealed record GeneratedOperation(OperationKind Kind, int Key, int Value, ulong TimeToLiveMs);

internal sealed record GeneratedCommand(
    SequenceChoice Sequence,
    GeneratedCondition[] Conditions,
    GeneratedOperation[] Operations,
    TransactionPhase Phase,
    int Transaction
);

/// <summary>A client's write batch, in its current or a new session; client 0 has no session. Or a batch of a node.</summary>
internal sealed record GeneratedBatch(
    int Client,
    bool BeginsSession,
    LowestChoice Lowest,
    GeneratedCommand[] Commands,
    Damage Damage,
    bool IsInternal
);

/// <summary>A log entry. Sessions not seen during the last <paramref name="Silence"/> entries expire; 0: none.</summary>
internal sealed record GeneratedEntry(GeneratedEntryKind Kind, int PauseMs, int Silence, GeneratedBatch[] Batches);

/// <summary>Entries that are applied together, and the event that happens before or during that.</summary>
internal sealed record GeneratedStep(Around Around, GeneratedEntry[] Entries);

/// <summary>A history with the limits under which it runs.</summary>
internal sealed record GeneratedHistory(StateLimits Limits, int CacheSize, GeneratedStep[] Steps)
{
    /// <summary>Shown when a test fails.</summary>
    public override string ToString()
    {
        var text = new StringBuilder();
        text.AppendLine(CultureInfo.InvariantCulture, $"limits {Array.IndexOf(HistoryGenerator.Limits, Limits)}, cache {CacheSize}");
        foreach (GeneratedStep step in Steps)
        {
            text.AppendLine(CultureInfo.InvariantCulture, $"step, around {step.Around}");
            foreach (GeneratedEntry entry in step.Entries)
            {
                text.AppendLine(
                    CultureInfo.InvariantCulture,
                    $"  entry {entry.Kind} after {entry.PauseMs} ms, forgets who was silent for {entry.Silence} entries"
                );
                foreach (GeneratedBatch batch in entry.Batches)
                {
                    text.AppendLine(
                        CultureInfo.InvariantCulture,
                        $"    batch of client {batch.Client}{(batch.BeginsSession ? " in a new session" : "")}, "
                            + $"waits for {batch.Lowest}, damage {batch.Damage}{(batch.IsInternal ? ", internal" : "")}"
                    );
                    foreach (GeneratedCommand command in batch.Commands)
                    {
                        text.AppendLine(
                            CultureInfo.InvariantCulture,
                            $"      {command.Sequence} {command.Phase} {command.Transaction}: "
                                + $"{string.Join(", ", command.Conditions.AsEnumerable())}; "
                                + $"{string.Join(", ", command.Operations.AsEnumerable())}"
                        );
                    }
                }
            }
        }

        return text.ToString();
    }
}

/// <summary>How a command's sequence number relates to the client's earlier ones.</summary>
internal enum SequenceChoice
{
    Next,
    None,
    Last,
    SecondToLast,
    SixthToLast,
    BelowLowest,
    FarAhead,
}

/// <summary>Which results a client still waits for.</summary>
internal enum LowestChoice
{
    AsBefore,
    Nothing,
    Everything,
    LastTwo,
    LastSix,
    NothingBelowTheFuture,
}

/// <summary>Damage to the bytes of a batch.</summary>
internal enum Damage
{
    None,
    LastByteMissing,
    ByteTooMany,
    OtherVersion,
    CountTooHigh,
    UnknownKind,
    Empty,
}

internal enum GeneratedEntryKind
{
    Commands,
    ClockAlone,
    Noop,
    Configuration,
    Undecodable,
}

/// <summary>The event before or while a step's entries are applied.</summary>
internal enum Around
{
    Nothing,
    FullDisk,
    Restart,
    ModelBeginsAnew,
    SnapshotToAnotherNode,
    ExecutedAside,
}

/// <summary>Generates histories in which every feature of commands is used often.</summary>
internal static class HistoryGenerator
{
    /// <summary>Number of keys with the same hash tag, which allows transactions over them. The last one has the maximum length.</summary>
    public const int OrdinaryKeys = 5;

    /// <summary>Adds a key of another slot, one of another group, an empty one, one that is too long, and system keys.</summary>
    public const int AllKeys = OrdinaryKeys + 9;

    /// <summary>
    /// Number of values. The last but one has the maximum length under the smallest limits. The last one exceeds it and makes a
    /// large record.
    /// </summary>
    public const int Values = 6;

    public const int Clients = 4;

    private static readonly Gen<int> AnyKey = Gen.Frequency((30, Gen.Int[0, OrdinaryKeys - 1]), (3, Gen.Int[OrdinaryKeys, AllKeys - 1]));

    private static readonly Gen<int> AnyValue = Gen.Frequency((20, Gen.Int[0, Values - 2]), (1, Gen.Const(Values - 1)));

    // Multiples of 10, like the pauses, so that records often expire together and exactly when a command runs.
    private static readonly Gen<ulong> AnyTimeToLive = Gen.Frequency(
        (4, Gen.Const(0UL)),
        (7, Gen.ULong[1, 8].Select(tens => 10 * tens)),
        (1, Gen.ULong[60, 400]),
        (1, Gen.ULong[ulong.MaxValue - 2_000, ulong.MaxValue])
    );

    private static readonly Gen<GeneratedCondition> AnyCondition =
        from kind in Gen.Int[1, 4]
        from key in AnyKey
        from value in AnyValue
        from back in Gen.Int[0, 2]
        select new GeneratedCondition((ConditionKind)kind, key, value, back);

    private static readonly Gen<GeneratedOperation> AnyOperation =
        from kind in Gen.Frequency(
            (4, Gen.Const(OperationKind.Put)),
            (2, Gen.Const(OperationKind.Delete)),
            (2, Gen.Const(OperationKind.Get)),
            (1, Gen.Const(OperationKind.Increment)),
            (1, Gen.Const(OperationKind.Expire))
        )
        from key in AnyKey
        from value in AnyValue
        from life in AnyTimeToLive
        select new GeneratedOperation(kind, key, value, life);

    private static readonly Gen<GeneratedCommand> AnyCommand =
        from sequence in Gen.Frequency(
            (12, Gen.Const(SequenceChoice.Next)),
            (1, Gen.Const(SequenceChoice.None)),
            (2, Gen.Const(SequenceChoice.Last)),
            (2, Gen.Const(SequenceChoice.SecondToLast)),
            (1, Gen.Const(SequenceChoice.SixthToLast)),
            (1, Gen.Const(SequenceChoice.BelowLowest)),
            (1, Gen.Const(SequenceChoice.FarAhead))
        )
        from conditions in Gen.Frequency((3, Gen.Const(0)), (3, Gen.Const(1)), (2, Gen.Int[2, 4])).SelectMany(n => AnyCondition.Array[n])
        from operations in Gen.Frequency((1, Gen.Const(0)), (6, Gen.Const(1)), (5, Gen.Int[2, 4])).SelectMany(n => AnyOperation.Array[n])
        from phase in Gen.Frequency((1, Gen.Const(0)), (1, Gen.Int[1, 6]))
        from transaction in Gen.Int[1, 2]
        select new GeneratedCommand(sequence, conditions, operations, (TransactionPhase)phase, transaction);

    private static readonly Gen<GeneratedBatch> AnyBatch =
        from client in Gen.Int[0, Clients]
        from begins in Gen.Frequency((6, Gen.Const(false)), (1, Gen.Const(true)))
        from lowest in Gen.Frequency(
            (6, Gen.Const(LowestChoice.AsBefore)),
            (2, Gen.Const(LowestChoice.Nothing)),
            (1, Gen.Const(LowestChoice.Everything)),
            (4, Gen.Const(LowestChoice.LastTwo)),
            (3, Gen.Const(LowestChoice.LastSix)),
            (1, Gen.Const(LowestChoice.NothingBelowTheFuture))
        )
        from commands in AnyCommand.Array[0, 4]
        from damage in Gen.Frequency((30, Gen.Const(0)), (1, Gen.Int[1, 6]))
        from isInternal in Gen.Frequency((9, Gen.Const(false)), (1, Gen.Const(true)))
        select new GeneratedBatch(client, begins, lowest, commands, (Damage)damage, isInternal);

    private static readonly Gen<GeneratedEntry> AnyEntry =
        from kind in Gen.Frequency((20, Gen.Const(0)), (3, Gen.Const(1)), (1, Gen.Int[2, 4]))
        from pause in Gen.Frequency(
            (3, Gen.Const(0)),
            (5, Gen.Int[1, 5].Select(tens => 10 * tens)),
            (1, Gen.Int[50, 250]),
            (1, Gen.Int[-60, -1])
        )
        from silence in Gen.Frequency((4, Gen.Const(0)), (1, Gen.Int[1, 8]))
        from batches in AnyBatch.Array[1, 3]
        select new GeneratedEntry((GeneratedEntryKind)kind, pause, silence, batches);

    private static readonly Gen<GeneratedStep> AnyStep =
        from around in Gen.Frequency((12, Gen.Const(0)), (6, Gen.Int[1, 5]))
        from entries in AnyEntry.Array[1, 5]
        select new GeneratedStep((Around)around, entries);

    /// <summary>Limits that every short history reaches, larger ones, and the defaults.</summary>
    public static readonly StateLimits[] Limits =
    [
        new()
        {
            MaxKeyBytes = 6,
            MaxValueBytes = 6,
            MaxTransactionOperations = 3,
            MaxResultBytes = 11,
            MaxSessions = 2,
            MaxOutstandingPerSession = 3,
            MaxSessionResultBytes = 160,
            MaxSessionExpiriesPerEntry = 1,
            MaxExpiriesPerEntry = 1,
        },
        new()
        {
            MaxKeyBytes = 6,
            MaxTransactionOperations = 4,
            MaxSessions = 3,
            MaxOutstandingPerSession = 8,
            MaxSessionExpiriesPerEntry = 2,
            MaxExpiriesPerEntry = 2,
        },
        new() { MaxKeyBytes = 6 },
    ];

    public static readonly Gen<GeneratedHistory> AnyHistory =
        from limits in Gen.Int[0, 2]
        from cache in Gen.Int[0, 1]
        from steps in AnyStep.Array[1, 12]
        select new GeneratedHistory(Limits[limits], cache == 0 ? 0 : 3, steps);
}
