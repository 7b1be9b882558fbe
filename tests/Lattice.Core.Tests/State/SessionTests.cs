using Lattice.Core.Commands;
using Lattice.Core.State;
using Lattice.Grains.Requests;
using static Lattice.Core.Tests.State.StateFixture;

namespace Lattice.Core.Tests.State;

public class SessionTests
{
    private static readonly UInt128 Alice = new(1, 2);
    private static readonly UInt128 Bob = new(3, 4);

    [Fact]
    public void A_retried_command_returns_its_first_result_and_is_executed_once()
    {
        using var f = new StateFixture();
        byte[] batch = Increment(Alice, lowest: 1, sequence: 1, from: null);
        ReadOnlyMemory<byte> first = f.Machine.Apply([f.NextEntry(batch)])[0].BatchResults[0];
        f.Put("x", "moves the revision");
        ReadOnlyMemory<byte> again = f.Machine.Apply([f.NextEntry(batch)])[0].BatchResults[0];
        Assert.Equal(first.ToArray(), again.ToArray());
        Assert.Equal("1", f.Value("counter"));
        Assert.Equal(2UL, f.Machine.Revision);
    }

    [Fact]
    public void The_result_of_a_failed_condition_is_remembered_too()
    {
        using var f = new StateFixture();
        f.Put("a", "1");
        byte[] batch = new WriteBatchBuilder(Alice, 1).PutIfAbsent(B("a"), B("2"), 1).Build();
        Assert.Equal(CommandStatus.ConditionFailed, f.WriteRaw(batch)[0].Status);
        f.Delete("a");
        CommandResult again = f.WriteRaw(batch)[0];
        Assert.Equal(CommandStatus.ConditionFailed, again.Status);
        Assert.Equal("1", S(again.Records[0]!.Value));
        Assert.Null(f.Value("a"));
    }

    [Fact]
    public void A_refusal_is_not_remembered()
    {
        bool owns = false;
        using var f = new StateFixture(ownsSlot: _ => owns);
        byte[] batch = new WriteBatchBuilder(Alice, 1).Command(1).Put(B("a"), B("1")).Build();
        Assert.Equal(RefusalReason.WrongGroup, f.WriteRaw(batch)[0].Reason);
        owns = true;
        Assert.Equal(CommandStatus.Done, f.WriteRaw(batch)[0].Status);
    }

    [Fact]
    public void A_duplicate_sequence_in_a_batch_or_an_entry_is_executed_once()
    {
        using var f = new StateFixture();
        IReadOnlyList<CommandResult> results = f.Write(
            new WriteBatchBuilder(Alice, 1).PutIfAbsent(B("a"), B("1"), 1).PutIfAbsent(B("a"), B("1"), 1)
        );
        Assert.Equal([CommandStatus.Done, CommandStatus.Done], results.Select(r => r.Status));
        byte[] batch = new WriteBatchBuilder(Alice, 1).PutIfAbsent(B("b"), B("1"), 2).Build();
        AppliedEntry applied = f.Machine.Apply([f.NextEntry(batch, batch)])[0];
        Assert.Equal(applied.BatchResults[0].ToArray(), applied.BatchResults[1].ToArray());
        Assert.Equal(CommandStatus.Done, WriteBatch.DecodeResults(applied.BatchResults[1])[0].Status);
    }

    [Fact]
    public void Retries_are_recognised_after_a_restart_and_only_new_commands_of_a_batch_are_executed()
    {
        using var f = new StateFixture();
        ReadOnlyMemory<byte> first = f.Machine.Apply([f.NextEntry(Increment(Alice, 1, 1, null))])[0].BatchResults[0];
        f.Flush();
        f.Reopen();
        IReadOnlyList<CommandResult> results = f.Write(
            new WriteBatchBuilder(Alice, 1)
                .Command(1)
                .IfAbsent(B("counter"))
                .Put(B("counter"), B("1"))
                .Command(2)
                .IfValue(B("counter"), B("1"))
                .Put(B("counter"), B("2"))
        );
        Assert.Equal([CommandStatus.Done, CommandStatus.Done], results.Select(r => r.Status));
        Assert.Equal(WriteBatch.DecodeResults(first)[0].Revision, results[0].Revision);
        Assert.Equal("2", f.Value("counter"));
    }

    [Fact]
    public void Acknowledged_results_are_deleted_and_their_sequences_refused()
    {
        using var f = new StateFixture();
        f.Write(new WriteBatchBuilder(Alice, 1).Command(1).Put(B("a"), B("1")).Command(2).Put(B("b"), B("1")));
        IReadOnlyList<CommandResult> results = f.Write(
            new WriteBatchBuilder(Alice, 2).Command(1).Put(B("a"), B("x")).Command(2).Put(B("b"), B("x")).Command(3).Put(B("c"), B("1"))
        );
        Assert.Equal(RefusalReason.Forgotten, results[0].Reason);
        Assert.Equal(CommandStatus.Done, results[1].Status);
        Assert.Equal("1", f.Value("a"));
        Assert.Equal("1", f.Value("b"));

        // A late batch with a lower acknowledged sequence does not restore results.
        Assert.Equal(RefusalReason.Forgotten, f.Write(new WriteBatchBuilder(Alice, 1).Command(1).Put(B("a"), B("x")))[0].Reason);
        f.Flush();
        f.Reopen();
        Assert.Equal(RefusalReason.Forgotten, f.Write(new WriteBatchBuilder(Alice, 0).Command(1).Put(B("a"), B("x")))[0].Reason);
        Assert.Equal(CommandStatus.Done, f.Write(new WriteBatchBuilder(Alice, 0).Command(3).Put(B("c"), B("x")))[0].Status);
        Assert.Equal("1", f.Value("c"));
    }

    [Fact]
    public void Acknowledged_results_leave_only_the_session_row()
    {
        using var f = new StateFixture();
        for (ulong i = 1; i <= 50; i++)
        {
            f.Write(new WriteBatchBuilder(Alice, i).Command(i).Put(B("a"), B($"{i}")));
        }

        Assert.Single(f.Rows(), row => row.Key.StartsWith("03", StringComparison.Ordinal));
    }

    [Fact]
    public void A_session_with_too_many_results_is_refused_until_it_acknowledges_some()
    {
        using var f = new StateFixture(new StateLimits { MaxOutstandingPerSession = 2 });
        IReadOnlyList<CommandResult> results = f.Write(
            new WriteBatchBuilder(Alice, 1).Command(1).Put(B("a"), B("1")).Command(2).Put(B("b"), B("1")).Command(3).Put(B("c"), B("1"))
        );
        Assert.Equal(RefusalReason.TooManyOutstanding, results[2].Reason);
        Assert.Contains("lowest sequence", results[2].Message, StringComparison.Ordinal);
        Assert.Null(f.Value("c"));
        Assert.Equal(CommandStatus.Done, f.Write(new WriteBatchBuilder(Alice, 3).Command(3).Put(B("c"), B("1")))[0].Status);
    }

    [Fact]
    public void A_session_whose_results_are_too_large_is_refused_until_it_acknowledges_some()
    {
        using var f = new StateFixture(new StateLimits { MaxSessionResultBytes = 1000 });
        f.Put("a", new string('x', 900));
        Assert.Equal(CommandStatus.Done, f.Write(new WriteBatchBuilder(Alice, 1).Command(1).Get(B("a")))[0].Status);
        Assert.Equal(CommandStatus.Done, f.Write(new WriteBatchBuilder(Alice, 1).Command(2).Get(B("a")))[0].Status);
        Assert.Equal(RefusalReason.TooManyOutstanding, f.Write(new WriteBatchBuilder(Alice, 1).Command(3).Get(B("a")))[0].Reason);
        Assert.Equal(CommandStatus.Done, f.Write(new WriteBatchBuilder(Alice, 3).Command(3).Get(B("a")))[0].Status);
    }

    [Fact]
    public void A_session_over_the_limit_evicts_the_longest_idle_one()
    {
        using var f = new StateFixture(new StateLimits { MaxSessions = 2 });
        byte[] Write(ulong client, ulong began, string value) =>
            new WriteBatchBuilder(WriteBatchBuilder.Session(began, client), 1).Command(1).Put(B("a"), B(value)).Build();
        f.WriteRaw(Write(1, 0, "1"));
        f.WriteRaw(Write(2, 0, "2"));
        Assert.Equal(CommandStatus.Done, f.WriteRaw(Write(3, 2, "3"))[0].Status);
        Assert.Equal(2, f.Machine.SessionCount);
        Assert.Equal(RefusalReason.SessionForgotten, f.WriteRaw(Write(1, 0, "1"))[0].Reason);
        Assert.Equal(CommandStatus.Done, f.WriteRaw(Write(2, 0, "2"))[0].Status);
        Assert.Equal("3", f.Value("a"));
    }

    [Fact]
    public void The_longest_idle_session_is_evicted_first_also_after_a_restart()
    {
        var limits = new StateLimits { MaxSessionExpiriesPerEntry = 1 };
        using var f = new StateFixture(limits);
        f.Write(new WriteBatchBuilder(Alice, 1).Command(1).Put(B("a"), B("1")));
        f.Write(new WriteBatchBuilder(Bob, 1).Command(1).Put(B("b"), B("1")));
        f.Write(new WriteBatchBuilder(Alice, 1).Command(1).Put(B("a"), B("2")));
        f.Flush();
        f.Reopen();
        Assert.Equal(2UL, f.Machine.OldestActivity);
        f.SilentSince = f.Machine.Applied.Index;
        f.MoveClock(f.Time);
        Assert.Equal(1, f.Machine.SessionCount);
        Assert.Contains(f.Rows(), row => row.Key.StartsWith("03" + Convert.ToHexString(Bytes(Alice)), StringComparison.Ordinal));
        f.MoveClock(f.Time);
        Assert.Equal(0, f.Machine.SessionCount);

        // The remaining row contains the last entry at which the sessions were seen.
        Assert.Equal(
            "03" + new string('0', 32) + "0000000000000003" + "00000000",
            Assert.Single(f.Rows(), row => row.Key.StartsWith("03", StringComparison.Ordinal)).Key
        );
    }

    [Fact]
    public void A_batch_of_an_expired_session_is_refused_forever_and_a_new_session_works()
    {
        using var f = new StateFixture();
        UInt128 old = WriteBatchBuilder.Session(f.Machine.Applied.Index, 1);
        byte[] late = new WriteBatchBuilder(old, 1).Command(1).Put(B("a"), B("old")).Build();
        f.WriteRaw(late);
        UInt128 unheard = WriteBatchBuilder.Session(f.Machine.Applied.Index, 2);
        f.SilentSince = f.Machine.Applied.Index;
        f.Put("a", "new");
        f.SilentSince = 0;
        CommandResult refused = f.WriteRaw(late)[0];
        Assert.Equal(RefusalReason.SessionForgotten, refused.Reason);
        Assert.Contains("may have been", refused.Message, StringComparison.Ordinal);
        f.Flush();
        f.Reopen();
        Assert.Equal(RefusalReason.SessionForgotten, f.WriteRaw(late)[0].Reason);
        Assert.Equal("new", f.Value("a"));

        // This session started at the entry at which the forgotten one was last seen, so it cannot be the same.
        Assert.Equal(CommandStatus.Done, f.Write(new WriteBatchBuilder(unheard, 1).Command(1).Put(B("a"), B("newer")))[0].Status);
        Assert.Equal(1, f.Machine.SessionCount);
    }

    [Fact]
    public void Sessions_of_one_entry_that_expire_one_after_another_leave_one_row()
    {
        using var f = new StateFixture(new StateLimits { MaxSessionExpiriesPerEntry = 1 });
        byte[] alice = new WriteBatchBuilder(WriteBatchBuilder.Session(0, 1), 1).Command(1).Put(B("a"), B("1")).Build();
        byte[] bob = new WriteBatchBuilder(WriteBatchBuilder.Session(0, 2), 1).Command(1).Put(B("b"), B("1")).Build();
        f.Machine.Apply([f.NextEntry(alice, bob)]);
        f.SilentSince = 1;
        f.MoveClock(f.Time);
        f.MoveClock(f.Time + 1);
        Assert.Equal(0, f.Machine.SessionCount);
        Assert.Equal(
            [RefusalReason.SessionForgotten, RefusalReason.SessionForgotten],
            new[] { alice, bob }.Select(b => f.WriteRaw(b)[0].Reason)
        );
        f.Flush();
        f.Reopen();
        Assert.Equal(RefusalReason.SessionForgotten, f.WriteRaw(alice)[0].Reason);
    }

    [Fact]
    public void Commands_without_a_sequence_are_executed_each_time()
    {
        using var f = new StateFixture();
        byte[] batch = new WriteBatchBuilder(Alice, 1).Command().Put(B("a"), B("1")).Build();
        f.WriteRaw(batch);
        f.WriteRaw(batch);
        Assert.Equal(2UL, f.Machine.Revision);
    }

    private static byte[] Bytes(UInt128 id)
    {
        byte[] bytes = new byte[16];
        System.Buffers.Binary.BinaryPrimitives.WriteUInt128BigEndian(bytes, id);
        return bytes;
    }

    private static byte[] Increment(UInt128 client, ulong lowest, ulong sequence, string? from)
    {
        WriteBatchBuilder batch = new WriteBatchBuilder(client, lowest).Command(sequence);
        _ = from is null ? batch.IfAbsent(B("counter")).Put(B("counter"), B("1")) : batch.IfValue(B("counter"), B(from));
        return batch.Build();
    }
}
