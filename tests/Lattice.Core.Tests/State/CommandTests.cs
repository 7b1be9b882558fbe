using Lattice.Core.Commands;
using Lattice.Core.State;
using Lattice.Grains.Requests;
using static Lattice.Core.Tests.State.StateFixture;

namespace Lattice.Core.Tests.State;

public class CommandTests
{
    [Fact]
    public void A_put_record_is_read_with_its_revision()
    {
        using var f = new StateFixture();
        CommandResult first = f.Put("a", "1");
        Assert.Equal(CommandStatus.Done, first.Status);
        Assert.Equal(1UL, first.Revision);
        Assert.Null(Assert.Single(first.Records));
        LatticeRecord read = f.Read("a")!;
        Assert.Equal("1", S(read.Value));
        Assert.Equal(1UL, read.Revision);
        Assert.Null(read.ExpiresAt);

        CommandResult second = f.Put("a", "2");
        Assert.Equal(2UL, second.Revision);
        LatticeRecord before = Assert.Single(second.Records)!;
        Assert.Equal(1UL, before.Revision);
        Assert.True(before.Value.IsEmpty);
        Assert.Equal("2", f.Value("a"));
    }

    [Fact]
    public void A_delete_returns_the_removed_record_and_writes_nothing_if_there_is_none()
    {
        using var f = new StateFixture();
        f.Put("a", "1");
        CommandResult removed = f.Delete("a");
        Assert.Equal(2UL, removed.Revision);
        Assert.Equal(1UL, removed.Records[0]!.Revision);
        Assert.Null(f.Value("a"));
        CommandResult nothing = f.Delete("a");
        Assert.Equal(CommandStatus.Done, nothing.Status);
        Assert.Equal(2UL, nothing.Revision);
        Assert.Null(nothing.Records[0]);
    }

    [Fact]
    public void Only_writes_increase_the_revision()
    {
        using var f = new StateFixture();
        f.Put("a", "1");
        CommandResult read = f.WriteOne(new WriteBatchBuilder().Command().IfExists(B("a")).Get(B("a")));
        Assert.Equal(1UL, read.Revision);
        Assert.Equal("1", S(read.Records[0]!.Value));
        Assert.Equal(1UL, f.WriteOne(new WriteBatchBuilder().Command().IfAbsent(B("a")).Put(B("a"), B("x"))).Revision);
        Assert.Equal(1UL, f.WriteOne(new WriteBatchBuilder().Command()).Revision);
        Assert.Equal(1UL, f.Machine.Revision);
    }

    [Fact]
    public void Old_values_are_returned_only_if_the_command_reads_the_key()
    {
        using var f = new StateFixture();
        f.Put("{t}a", "old-a");
        f.Put("{t}b", "old-b");
        CommandResult result = f.WriteOne(new WriteBatchBuilder().Command().Put(B("{t}a"), B("new")).Get(B("{t}a")).Delete(B("{t}b")));
        Assert.Equal("old-a", S(result.Records[0]!.Value));
        Assert.Equal("old-a", S(result.Records[1]!.Value));
        Assert.True(result.Records[2]!.Value.IsEmpty);
        Assert.Equal("new", f.Value("{t}a"));
        Assert.Null(f.Value("{t}b"));
    }

    [Theory]
    [InlineData(ConditionKind.RevisionEquals)]
    [InlineData(ConditionKind.Absent)]
    [InlineData(ConditionKind.ValueEquals)]
    [InlineData(ConditionKind.Exists)]
    public void Each_condition_admits_or_stops_the_command(ConditionKind kind)
    {
        using var f = new StateFixture();
        f.Put("present", "v");
        ulong revision = f.Read("present")!.Revision;
        WriteBatchBuilder With(bool holds)
        {
            WriteBatchBuilder command = new WriteBatchBuilder().Command();
            _ = kind switch
            {
                ConditionKind.RevisionEquals => command.IfRevision(B("present"), holds ? revision : revision + 1),
                ConditionKind.Absent => command.IfAbsent(B(holds ? "{present}missing" : "present")),
                ConditionKind.ValueEquals => command.IfValue(B("present"), B(holds ? "v" : "w")),
                _ => command.IfExists(B(holds ? "present" : "{present}missing")),
            };
            return command.Put(B("{present}out"), B("done"));
        }

        CommandResult failed = f.WriteOne(With(holds: false));
        Assert.Equal(CommandStatus.ConditionFailed, failed.Status);
        Assert.False(Assert.Single(failed.Held));
        if (kind != ConditionKind.Exists)
        {
            Assert.Equal("v", S(failed.Records[0]!.Value));
        }

        Assert.Null(f.Value("{present}out"));
        Assert.Equal(CommandStatus.Done, f.WriteOne(With(holds: true)).Status);
        Assert.Equal("done", f.Value("{present}out"));
    }

    [Fact]
    public void A_revision_condition_on_a_missing_record_fails_even_for_revision_zero()
    {
        using var f = new StateFixture();
        Assert.Equal(
            CommandStatus.ConditionFailed,
            f.WriteOne(new WriteBatchBuilder().Command().IfRevision(B("a"), 0).Put(B("a"), B("1"))).Status
        );
    }

    [Fact]
    public void A_transaction_is_atomic_and_its_records_share_a_revision()
    {
        using var f = new StateFixture();
        f.Put("{t}a", "1");
        CommandResult stopped = f.WriteOne(
            new WriteBatchBuilder().Command().IfExists(B("{t}a")).IfExists(B("{t}b")).Put(B("{t}a"), B("2")).Put(B("{t}c"), B("2"))
        );
        Assert.Equal(CommandStatus.ConditionFailed, stopped.Status);
        Assert.True(stopped.Held[0]);
        Assert.False(stopped.Held[1]);
        Assert.Equal("1", f.Value("{t}a"));
        Assert.Null(f.Value("{t}c"));

        CommandResult done = f.WriteOne(
            new WriteBatchBuilder().Command().IfExists(B("{t}a")).Put(B("{t}b"), B("2")).Put(B("{t}c"), B("3")).Delete(B("{t}a"))
        );
        Assert.Equal(2UL, done.Revision);
        Assert.Equal(2UL, f.Read("{t}b")!.Revision);
        Assert.Equal(2UL, f.Read("{t}c")!.Revision);
        Assert.Null(f.Value("{t}a"));
    }

    [Fact]
    public void Commands_of_an_entry_see_the_effects_of_earlier_ones()
    {
        using var f = new StateFixture();
        byte[] first = new WriteBatchBuilder().PutIfAbsent(B("a"), B("1")).PutIfAbsent(B("a"), B("2")).Build();
        byte[] second = new WriteBatchBuilder().Command().IfValue(B("a"), B("1")).Put(B("a"), B("3")).Command().Get(B("a")).Build();
        AppliedEntry applied = f.Machine.Apply([f.NextEntry(first, second)])[0];
        CommandResult[] one = WriteBatch.DecodeResults(applied.BatchResults[0]);
        CommandResult[] two = WriteBatch.DecodeResults(applied.BatchResults[1]);
        Assert.Equal([CommandStatus.Done, CommandStatus.ConditionFailed], one.Select(r => r.Status));
        Assert.Equal(CommandStatus.Done, two[0].Status);
        Assert.Equal("3", S(two[1].Records[0]!.Value));
        Assert.Equal("3", f.Value("a"));
    }

    [Fact]
    public void Applying_several_entries_together_gives_the_same_results_as_one_by_one()
    {
        using var together = new StateFixture();
        using var alone = new StateFixture();
        ReadOnlyMemory<byte>[] batches =
        [
            .. Enumerable
                .Range(0, 50)
                .Select(i =>
                    (ReadOnlyMemory<byte>)
                        new WriteBatchBuilder()
                            .Command()
                            .Put(B($"k{i % 7}"), B($"v{i}"), (ulong)(i % 3))
                            .Command()
                            .Delete(B($"k{i % 5}"))
                            .Build()
                ),
        ];
        together.Machine.Apply([
            .. batches.Select(
                (b, i) =>
                {
                    together.Time++;
                    return together.EntryAt((ulong)i + 1, b);
                }
            ),
        ]);
        foreach (ReadOnlyMemory<byte> batch in batches)
        {
            alone.Time++;
            alone.WriteRaw(batch);
        }

        Assert.Equal(alone.Rows(), together.Rows());
    }

    [Fact]
    public void Commands_over_a_limit_are_refused_with_value_limit_and_setting()
    {
        using var f = new StateFixture(
            new StateLimits
            {
                MaxKeyBytes = 8,
                MaxValueBytes = 10,
                MaxTransactionOperations = 2,
            }
        );
        Refused(RefusalReason.KeyTooLarge, "max_key_bytes", new WriteBatchBuilder().Command().Put(B("123456789"), B("")));
        Refused(RefusalReason.KeyTooLarge, "9 bytes; the limit is 8", new WriteBatchBuilder().Command().IfExists(B("123456789")));
        Refused(
            RefusalReason.ValueTooLarge,
            "11 bytes; the limit is 10 (max_value_bytes)",
            new WriteBatchBuilder().Command().Put(B("k"), B("12345678901"))
        );
        Refused(
            RefusalReason.TransactionTooLarge,
            "max_transaction_operations",
            new WriteBatchBuilder().Command().Get(B("a")).Get(B("a")).Get(B("a"))
        );
        Refused(RefusalReason.WrittenTwice, "'{a}b' twice", new WriteBatchBuilder().Command().Put(B("{a}b"), B("1")).Delete(B("{a}b")));
        Refused(RefusalReason.DifferentSlots, "slot", new WriteBatchBuilder().Command().IfAbsent(B("a")).Put(B("b"), B("1")));
        Refused(RefusalReason.Malformed, "empty", new WriteBatchBuilder().Command().Put([], B("1")));
        Assert.Equal(CommandStatus.Done, f.Put("12345678", "1234567890").Status);
        Assert.Equal(1UL, f.Machine.Revision);

        void Refused(RefusalReason code, string words, WriteBatchBuilder batch)
        {
            CommandResult result = f.WriteOne(batch);
            Assert.Equal(CommandStatus.Refused, result.Status);
            Assert.Equal(code, result.Reason);
            Assert.Contains(words, result.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Reads_and_writes_of_another_groups_slot_are_refused()
    {
        using var f = new StateFixture(ownsSlot: slot => slot == SlotHash.SlotOf("mine"u8));
        Assert.Equal(CommandStatus.Done, f.Put("mine", "1").Status);
        CommandResult other = f.Put("other", "1");
        Assert.Equal(RefusalReason.WrongGroup, other.Reason);
        ReadOnlyMemory<byte> read = f.Machine.Query(QueryBatch.EncodeGets([B("mine"), B("other")]));
        Assert.Equal(RefusalReason.WrongGroup, Assert.Throws<QueryRefusedException>(() => QueryBatch.DecodeGets(read)).Reason);
        Assert.Equal(f.Machine.Applied.Index, QueryBatch.AppliedIndexOf(read));
    }

    [Fact]
    public void A_command_whose_result_is_too_large_stops_reading_and_writes_nothing()
    {
        using var f = new StateFixture(new StateLimits { MaxResultBytes = 1000 });
        f.Put("{t}a", new string('x', 600));
        IReadOnlyList<CommandResult> results = f.Write(
            new WriteBatchBuilder()
                .Command()
                .Get(B("{t}a"))
                .Command()
                .Get(B("{t}a"))
                .Put(B("{t}b"), B("1"))
                .Command()
                .Put(B("{t}c"), B("1"))
        );
        Assert.Equal([CommandStatus.Done, CommandStatus.Refused, CommandStatus.Done], results.Select(r => r.Status));
        Assert.Equal(RefusalReason.TransactionTooLarge, results[1].Reason);
        Assert.Null(f.Value("{t}b"));
        Assert.Equal("1", f.Value("{t}c"));
    }

    [Fact]
    public void Keys_and_values_may_hold_any_bytes()
    {
        using var f = new StateFixture();
        byte[] key = [0, 255, 0, (byte)'{', 1];
        byte[] value = [0, 0, 255];
        f.Write(new WriteBatchBuilder().Command().Put(key, value).Command().Put([0], []).Command().Put([255, 255], [1]));
        Assert.Equal(
            [
                [0],
                key,
                [255, 255],
            ],
            f.Scan("", "").Records.Select(r => r.Key.ToArray())
        );
        Assert.Equal(value, f.Machine.Get(key));
        Assert.Empty(f.Machine.Get([0])!);
    }
}
