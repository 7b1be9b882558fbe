using System.Text;
using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.Divergences;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Verification;
using Lattice.Core.Wire;
using Lattice.Grains.Requests;

namespace Lattice.Core.Tests.Verification;

/// <summary>The reference model must detect any single fault in what the state machine executed.</summary>
public sealed class ExecutionVerifierTests : IDisposable
{
    private const uint Group = 3;

    private static readonly UInt128 Client = 77;

    private readonly MemoryEngine _engine = new();
    private readonly RecordCache _cache = new(100);
    private readonly StateMachine _machine;
    private readonly ExecutionVerifier _verifier;

    public ExecutionVerifierTests()
    {
        _machine = new StateMachine(_engine, Group, new StateLimits(), _cache);
        _verifier = new ExecutionVerifier(_machine);
        _machine.Bootstrap(new Configuration { ClusterId = 1, Voters = [1, 2, 3] }, new LogPosition(1, 1));
        Apply(
            Commands(2, 1_000, new WriteBatchBuilder(Client, 1).Command(1).Put("{k}a"u8, "old"u8).Command(2).Put("{k}gone"u8, "x"u8, 50)),
            Commands(3, 1_010, new WriteBatchBuilder().Command().Put("{k}b"u8, "old"u8).Command().Put("{k}c"u8, "same"u8))
        );
    }

    /// <summary>Faults in the executed effects, by name.</summary>
    private static readonly Dictionary<string, Func<ExecutedEntries, ExecutedEntries>> Faults = new(StringComparer.Ordinal)
    {
        ["an effect is missing"] = e =>
            WithEffects(e, [.. e.Effects.SkipLast(1)]) with
            {
                EffectEnds = [.. e.EffectEnds.Select(end => Math.Min(end, e.Effects.Count - 1))],
            },
        ["an effect is done twice"] = e =>
            WithEffects(e, [.. e.Effects, e.Effects[^1]]) with
            {
                EffectEnds = [.. e.EffectEnds.SkipLast(1), e.Effects.Count + 1],
            },
        ["two effects have changed places"] = e => WithEffects(e, [e.Effects[1], e.Effects[0], .. e.Effects.Skip(2)]),
        ["an effect belongs to the entry before"] = e => e with { EffectEnds = [e.EffectEnds[0] + 1, .. e.EffectEnds.Skip(1)] },
        ["an effect is on another key"] = e => With(e, 1, effect => effect with { Key = Encoding.ASCII.GetBytes("{k}z") }),
        ["a bit of a value has flipped"] = e => With(e, 1, effect => effect with { After = Flipped(effect.After, StateRecord.HeaderSize) }),
        ["a bit of a revision has flipped"] = e =>
            With(e, 1, effect => effect with { After = Flipped(effect.After, StateRecord.HashSize) }),
        ["a bit of an expiry has flipped"] = e =>
            With(e, 1, effect => effect with { After = Flipped(effect.After, StateRecord.HashSize + 8) }),
        ["a bit of a record's hash has flipped"] = e => With(e, 1, effect => effect with { After = Flipped(effect.After, 0) }),
        ["another value is written, and vouched for"] = e => With(e, 1, effect => effect with { After = Record(effect, value: "other"u8) }),
        ["another revision is written, and vouched for"] = e => With(e, 1, effect => effect with { After = Record(effect, revisionBy: 1) }),
        ["another expiry is written, and vouched for"] = e => With(e, 1, effect => effect with { After = Record(effect, expiry: 5_000) }),
        ["a record is removed in place of being written"] = e => With(e, 1, effect => effect with { After = default }),
        ["a record is written in place of being removed"] = e => With(e, 2, effect => effect with { After = effect.Before }),
        ["the record before is another one"] = e => With(e, 1, effect => effect with { Before = Record(effect, value: "old!"u8) }),
        ["there was no record before"] = e => With(e, 1, effect => effect with { Before = default }),
        ["the digest of an entry is off by one"] = e => With(e, 1, entry => entry with { Digest = entry.Digest + 1 }),
        ["the digest of an entry is that of the one before"] = e => With(e, 1, entry => entry with { Digest = e.Entries[0].Digest }),
        ["a byte of a result is another one"] = e => WithResult(e, 0, r => [.. r[..^1], (byte)(r[^1] + 1)]),
        ["a result breaks off"] = e => WithResult(e, 0, r => r[..^1]),
        ["a result has a byte too many"] = e => WithResult(e, 0, r => [.. r, 0]),
        ["a result names another revision"] = e => WithResult(e, 0, r => [.. r[..6], (byte)(r[6] + 1), .. r[7..]]),
        ["a result says that fewer commands were done"] = e => WithResult(e, 0, r => [r[0], (byte)(r[1] - 1), .. r[2..]]),
        ["a result has another version"] = e => WithResult(e, 0, r => [2, .. r[1..]]),
        ["a refusal has another code"] = e => WithResult(e, 1, r => [.. r[..14], (byte)(r[14] + 1), .. r[15..]]),
        ["a refusal names another revision"] = e => WithResult(e, 1, r => [.. r[..6], (byte)(r[6] + 1), .. r[7..]]),
        ["the results of two batches have changed places"] = e =>
            With(e, 0, entry => entry with { BatchResults = [entry.BatchResults[1], entry.BatchResults[0]] }),
        ["the result of a batch is missing"] = e => With(e, 0, entry => entry with { BatchResults = [entry.BatchResults[0]] }),
        ["a batch has two results"] = e =>
            With(e, 0, entry => entry with { BatchResults = [.. entry.BatchResults, entry.BatchResults[1]] }),
        ["the revision that is to be stored is another one"] = e => e with { Revision = e.Revision + 1 },
        ["the clock that is to be stored is another one"] = e => e with { ClockMs = e.ClockMs + 1 },
        ["the position that is to be stored is another one"] = e => e with { Position = e.Position with { Index = e.Position.Index + 1 } },
        ["the term that is to be stored is another one"] = e => e with { Position = e.Position with { Term = e.Position.Term + 1 } },
        ["the members that are to be stored are others"] = e => e with { Configuration = e.Configuration! with { Voters = [1, 2, 3, 4] } },
        ["the members are not to be stored"] = e => e with { Configuration = null },
    };

    /// <summary>Entries with one field changed, as if the state machine had misread the committed entry.</summary>
    private static readonly Dictionary<string, Func<ulong, Entry>> OtherEntries = new(StringComparer.Ordinal)
    {
        ["another value"] = i => Commands(i, 1_020, Writes(value: "New")),
        ["another key"] = i => Commands(i, 1_020, Writes(key: "{k}A")),
        ["another time to live"] = i => Commands(i, 1_020, Writes(life: 101)),
        ["no time to live"] = i => Commands(i, 1_020, Writes(life: 0)),
        ["another time"] = i => Commands(i, 1_021, Writes()),
        ["another client"] = i => Commands(i, 1_020, Writes(client: 78)),
        ["no client"] = i => Commands(i, 1_020, Writes(client: 0)),
        ["another sequence"] = i => Commands(i, 1_020, Writes(sequence: 4)),
        ["a sequence that was used before"] = i => Commands(i, 1_020, Writes(sequence: 1)),
        ["another lowest sequence"] = i => Commands(i, 1_020, Writes(lowest: 2)),
        ["a condition that does not hold"] = i => Commands(i, 1_020, Writes(condition: "New")),
        ["no such batch"] = i => Commands(i, 1_020),
        ["the batch twice"] = i => Commands(i, 1_020, Writes(), Writes()),
        ["a damaged batch"] = i => new Entry(i, 1, EntryKind.Command, EntryPayload.Encode(1_020, [Writes().Build().AsMemory(1)])),
        ["nothing"] = i => new Entry(i, 1, EntryKind.Noop, default),
        ["other members"] = i => new Entry(
            i,
            1,
            EntryKind.Configuration,
            ConfigurationCodec.Encode(new Configuration { ClusterId = 1, Voters = [1] })
        ),
    };

    public static TheoryData<string> FaultNames => [.. Faults.Keys];

    public static TheoryData<string> OtherEntryNames => [.. OtherEntries.Keys];

    public void Dispose() => _engine.Dispose();

    [Fact]
    public void A_replaced_record_is_read_once_for_both_executions()
    {
        int before = _engine.Reads;

        Apply(Commands(4, 1_020, new WriteBatchBuilder().Command().Put("{k}a"u8, "new"u8).Command().Put("{k}absent"u8, "new"u8)));

        Assert.Equal(2, _engine.Reads - before);
    }

    [Fact]
    public void Correct_executions_are_accepted()
    {
        List<Entry> entries = Entries();
        ExecutedEntries executed = _machine.Execute(entries);
        _verifier.Check(entries, executed);
        _machine.Commit(executed);
        _verifier.Committed();
        Assert.Equal(6UL, _machine.Applied.Index);
    }

    [Theory]
    [MemberData(nameof(FaultNames))]
    public void A_fault_in_the_execution_is_detected_before_the_commit(string fault)
    {
        List<Entry> entries = Entries();
        ExecutedEntries wrong = Faults[fault](_machine.Execute(entries));
        Divergence found = Assert.Throws<StateDivergenceException>(() => _verifier.Check(entries, wrong)).Divergence;
        Assert.Equal((DivergenceKind.Effects, DivergencePhase.Apply, Group), (found.Kind, found.Phase, found.Group));
        Assert.InRange(found.Entry.Index, 4UL, 6UL);
        Assert.True(found.Checks.ExecutionRepeatedAgrees, "Executing once more, without the fault, gives what the model says.");
    }

    [Theory]
    [MemberData(nameof(OtherEntryNames))]
    public void An_execution_that_differs_from_the_committed_entry_is_detected(string other)
    {
        Entry committed = Commands(4, 1_020, Writes());
        ExecutedEntries wrong = _machine.Execute([OtherEntries[other](4)]);
        Assert.Throws<StateDivergenceException>(() => _verifier.Check([committed], wrong));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(DigestTable.SessionBucket)]
    [InlineData(DigestTable.ConfigurationBucket)]
    public void A_digest_corrupted_in_memory_is_detected(int bucket)
    {
        _machine.Digests.Replace(bucket, default, 1);
        List<Entry> entries = Entries();
        ExecutedEntries wrong = _machine.Execute(entries);
        Assert.Throws<StateDivergenceException>(() => _verifier.Check(entries, wrong));
    }

    [Fact]
    public void A_valid_but_wrong_cached_record_is_detected_and_named()
    {
        byte[] key = "{k}a"u8.ToArray();
        byte[] other = new StateRecord(Group, key, 1, 0, "bad"u8).RawRow!;
        Assert.True(_machine.Records.Read(key).Exists);
        _cache.Set(((ulong)Group << 32) | 1, key, other);
        List<Entry> entries = Entries();
        ExecutedEntries wrong = _machine.Execute(entries);
        Divergence found = Assert.Throws<StateDivergenceException>(() => _verifier.Check(entries, wrong)).Divergence;
        Assert.Equal(DivergenceKind.CacheDifference, found.Kind);
        Assert.False(found.Checks.CacheAgreesWithStore);
        Assert.True(found.Checks.ExecutionRepeatedAgrees);
        Assert.Equal([DigestTable.BucketOf(key)], found.Buckets.Select(b => b.Bucket));
    }

    [Fact]
    public void An_outdated_stored_record_is_detected_even_if_the_cached_copy_is_right()
    {
        byte[] key = "{k}a"u8.ToArray();
        Assert.True(_machine.Records.Read(key).Exists);
        _engine.Tamper(_machine.Keys.Record(key), new StateRecord(Group, key, 1, 0, "lost"u8).RawRow);
        List<Entry> entries = Entries();
        ExecutedEntries executed = _machine.Execute(entries);
        Divergence found = Assert.Throws<StateDivergenceException>(() => _verifier.Check(entries, executed)).Divergence;
        Assert.False(found.Checks.CacheAgreesWithStore);
        Assert.Contains(found.Records, r => r.Key.Span.SequenceEqual(key));
    }

    [Fact]
    public void An_outdated_stored_record_gives_a_digest_that_no_other_replica_has()
    {
        List<Entry> entries = Entries();
        UInt128 others = _machine.ExecuteAgain(entries).Entries[0].Digest;
        byte[] key = "{k}a"u8.ToArray();
        _engine.Tamper(_machine.Keys.Record(key), new StateRecord(Group, key, 1, 0, "lost"u8).RawRow);
        ExecutedEntries executed = _machine.Execute(entries);
        _verifier.Check(entries, executed);
        Assert.NotEqual(others, executed.Entries[0].Digest);
    }

    [Fact]
    public void A_record_that_exists_only_in_the_cache_is_reported_as_unexpected()
    {
        byte[] key = "{k}a"u8.ToArray();
        Assert.True(_machine.Records.Read(key).Exists);
        _engine.Tamper(_machine.Keys.Record(key), null);
        List<Entry> entries = Entries();
        ExecutedEntries executed = _machine.Execute(entries);
        Divergence found = Assert.Throws<StateDivergenceException>(() => _verifier.Check(entries, executed)).Divergence;
        DivergentRecord named = Assert.Single(found.Records, r => r.Key.Span.SequenceEqual(key));
        Assert.Equal((true, false, true), (named.Own is not null, named.Expected is not null, named.IsExpectedKnown));
    }

    [Fact]
    public void A_wrong_cached_record_is_detected_even_if_only_a_condition_reads_it()
    {
        byte[] key = "{k}c"u8.ToArray();
        _cache.Set(((ulong)Group << 32) | 1, key, new StateRecord(Group, key, 2, 0, "other"u8).RawRow!);
        List<Entry> entries = [Commands(4, 1_020, new WriteBatchBuilder().Command().IfValue(key, "same"u8).Put("{k}d"u8, "1"u8))];
        ExecutedEntries wrong = _machine.Execute(entries);
        Divergence found = Assert.Throws<StateDivergenceException>(() => _verifier.Check(entries, wrong)).Divergence;
        Assert.Equal(DivergenceKind.CacheDifference, found.Kind);
        Assert.Contains(found.Records, r => r.Key.Span.SequenceEqual(key));
    }

    [Fact]
    public void A_flipped_bit_in_a_cached_record_is_detected_by_a_read()
    {
        Assert.True(_machine.Records.Read("{k}a"u8).Exists);
        Assert.NotNull(_machine.Records.FlipCachedBit(new Random(4)));
        List<Entry> entries =
        [
            Commands(4, 1_020, new WriteBatchBuilder().Command().Get("{k}a"u8).Get("{k}b"u8).Get("{k}c"u8).Get("{k}gone"u8)),
        ];
        Divergence found = Assert.Throws<StateDivergenceException>(() => _machine.Execute(entries)).Divergence;
        Assert.Equal(DivergenceKind.CacheChecksum, found.Kind);
    }

    [Fact]
    public void A_wrong_stored_session_is_detected_by_a_model_that_starts_from_it()
    {
        (byte[] key, byte[] value) = _engine.Rows.Single(r => r.Key.Length >= StateKeys.PrefixSize && r.Key[8] == (byte)RowKind.Session);
        foreach (int position in Enumerable.Range(0, value.Length))
        {
            byte[] wrong = [.. value];
            wrong[position] ^= 0x80;
            _engine.Tamper(key, wrong);
            var begun = new ExecutionVerifier(_machine);
            List<Entry> entries = [Commands(4, 1_020, new WriteBatchBuilder().Command().Get("{k}c"u8))];
            ExecutedEntries executed = _machine.Execute(entries);
            Divergence found = Assert.Throws<StateDivergenceException>(() => begun.Check(entries, executed)).Divergence;
            Assert.Equal([DigestTable.SessionBucket], found.Buckets.Select(b => b.Bucket));
        }
    }

    [Fact]
    public void A_batch_that_requests_the_same_large_result_repeatedly_gets_a_bounded_reply()
    {
        WriteBatchBuilder batch = new WriteBatchBuilder(Client, 1)
            .Command(3)
            .Put("{k}large"u8, new byte[1 << 20])
            .Command(4)
            .Get("{k}large"u8);
        for (int i = 0; i < 2_100; i++)
        {
            batch.Command(4);
        }

        ExecutedEntries executed = Apply(Commands(4, 1_020, batch));

        IReadOnlyList<CommandResult> results = WriteBatch.DecodeResults(executed.Entries[0].BatchResults[0]);
        Assert.Equal(2 + 24, results.TakeWhile(r => r.Status == CommandStatus.Done).Count());
        Assert.All(results.Skip(2 + 24), r => Assert.Equal(RefusalReason.TransactionTooLarge, r.Reason));
    }

    private ExecutedEntries Apply(params Entry[] entries)
    {
        ExecutedEntries executed = _machine.Execute(entries);
        _verifier.Check(entries, executed);
        _machine.Commit(executed);
        _verifier.Committed();
        return executed;
    }

    // Effects: puts a, puts b, removes the expired record gone, puts e.
    private static List<Entry> Entries() =>
        [
            Commands(4, 1_020, Writes(), new WriteBatchBuilder().Command().Put([], "1"u8)),
            Commands(5, 1_080, new WriteBatchBuilder().Command().Put("{k}e"u8, "5"u8)),
            new Entry(
                6,
                1,
                EntryKind.Configuration,
                ConfigurationCodec.Encode(
                    new Configuration
                    {
                        ClusterId = 1,
                        Voters = [1, 2, 3],
                        Learners = [4],
                    }
                )
            ),
        ];

    private static WriteBatchBuilder Writes(
        string key = "{k}a",
        string value = "new",
        ulong life = 100,
        ulong client = 77,
        ulong sequence = 3,
        ulong lowest = 1,
        string condition = "old"
    )
    {
        WriteBatchBuilder batch = new WriteBatchBuilder(client, lowest)
            .Command(sequence)
            .IfValue("{k}b"u8, Encoding.ASCII.GetBytes(condition));
        return batch.Put(Encoding.ASCII.GetBytes(key), Encoding.ASCII.GetBytes(value), life).Put("{k}b"u8, "2"u8).Get("{k}b"u8);
    }

    private static Entry Commands(ulong index, ulong timeMs, params WriteBatchBuilder[] batches) =>
        new(index, 1, EntryKind.Command, EntryPayload.Encode(timeMs, [.. batches.Select(b => (ReadOnlyMemory<byte>)b.Build())]));

    private static ExecutedEntries WithEffects(ExecutedEntries executed, IReadOnlyList<Effect> effects) =>
        executed with
        {
            Effects = effects,
        };

    private static ExecutedEntries With(ExecutedEntries executed, int effect, Func<Effect, Effect> change) =>
        WithEffects(executed, [.. executed.Effects.Select((e, i) => i == effect ? change(e) : e)]);

    private static ExecutedEntries With(ExecutedEntries executed, int entry, Func<AppliedEntry, AppliedEntry> change) =>
        executed with
        {
            Entries = [.. executed.Entries.Select((e, i) => i == entry ? change(e) : e)],
        };

    private static ExecutedEntries WithResult(ExecutedEntries executed, int batch, Func<byte[], byte[]> change) =>
        With(executed, 0, entry =>
            entry with
            {
                BatchResults = [.. entry.BatchResults.Select((r, i) => i == batch ? change(r.ToArray()) : r)],
            }
        );

    private static StateRecord Flipped(StateRecord record, int position)
    {
        byte[] row = [.. record.RawRow!];
        row[position] ^= 0x04;
        return new StateRecord(row);
    }

    private static StateRecord Record(Effect effect, ulong revisionBy = 0, ulong? expiry = null, ReadOnlySpan<byte> value = default) =>
        new(
            Group,
            effect.Key.Span,
            effect.After.Revision + revisionBy,
            expiry ?? effect.After.ExpiryMs,
            value.IsEmpty ? effect.After.ValueSpan : value
        );
}
