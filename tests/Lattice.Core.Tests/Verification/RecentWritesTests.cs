using Lattice.Core.Divergences;
using Lattice.Core.Reports;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Tests.State;
using Lattice.Core.Verification;
using static Lattice.Core.Tests.State.StateFixture;

namespace Lattice.Core.Tests.Verification;

/// <summary>
/// Finds a command that had a different effect on one replica by comparing the effects of its entry, even if the records changed
/// since.
/// </summary>
public sealed class RecentWritesTests : IDisposable
{
    // Replicas that read the rows which they replace. HeadTableTests has those that know only the heads.
    private readonly StateFixture _wrong = new(keepsHeads: false);
    private readonly StateFixture _healthy = new(keepsHeads: false);
    private readonly RecentWrites _here = new();
    private readonly RecentWrites _there = new();

    public void Dispose()
    {
        _wrong.Dispose();
        _healthy.Dispose();
    }

    [Fact]
    public void A_record_is_reported_with_both_rows_even_if_it_was_overwritten_since()
    {
        Both(b => b.Put(B("{t}a"), B("1")));
        Execute(_wrong, _here, b => b.Put(B("{t}count"), B("other")).Put(B("{t}same"), B("1")));
        Execute(_healthy, _there, b => b.Put(B("{t}count"), B("2")).Put(B("{t}same"), B("1")));
        Both(b => b.Put(B("{t}count"), B("3")));

        (ulong index, IReadOnlyList<DivergentRecord> records) = Assert.NotNull(Found());
        DivergentRecord record = Assert.Single(records);
        Assert.Equal((2UL, "{t}count", "other", "2"), (index, S(record.Key), ValueOf(record.Own), ValueOf(record.Expected)));
    }

    [Fact]
    public void A_record_removed_on_one_replica_only_is_reported()
    {
        Both(b => b.Put(B("{t}a"), B("1")));
        Execute(_wrong, _here, b => b.Delete(B("{t}a")));
        Execute(_healthy, _there, b => b.Put(B("{t}b"), B("1")));
        Assert.Equal(
            [("{t}a", false, true), ("{t}b", false, true)],
            Assert.NotNull(Found()).Records.Select(r => (S(r.Key), r.Own is not null, r.Expected is not null))
        );
    }

    [Fact]
    public void A_record_that_differed_before_it_was_overwritten_is_reported_with_its_old_rows()
    {
        Execute(_wrong, new RecentWrites(), b => b.Put(B("{t}a"), B("other")));
        Execute(_healthy, new RecentWrites(), b => b.Put(B("{t}a"), B("1")));
        Both(b => b.Put(B("{t}a"), B("2")));
        DivergentRecord record = Assert.Single(Assert.NotNull(Found()).Records);
        Assert.Equal(("other", "1"), (ValueOf(record.Own), ValueOf(record.Expected)));
    }

    [Fact]
    public void Entries_that_only_one_replica_remembers_are_no_difference()
    {
        Execute(_wrong, _here, b => b.Put(B("{t}early"), B("other")));
        Execute(_healthy, new RecentWrites(), b => b.Put(B("{t}early"), B("1")));
        Both(b => b.Put(B("{t}a"), B("1")));
        Execute(_wrong, _here, b => b.Put(B("{t}late"), B("other")));
        Assert.Null(Found());
    }

    [Fact]
    public void The_oldest_entries_are_dropped_first_and_completely()
    {
        // Only the beginning of a long value is kept.
        const int entries = 300;
        for (int i = 0; i < entries; i++)
        {
            Execute(_wrong, _here, b => b.Put(B("{t}a"), new byte[10_000]).Put(B("{t}b"), B("1")));
        }

        EntryWrites known = _here.Between(0, ulong.MaxValue);
        Assert.Equal(entries, (int)known.Last);
        Assert.InRange(entries - (int)known.First, 80, 200);
        Assert.Equal(
            Enumerable.Range((int)known.First, entries - (int)known.First + 1).SelectMany(i => (int[])[i, i]),
            known.Writes.Select(w => (int)w.Index)
        );
        Assert.All(known.Writes, w => Assert.InRange(w.Row.Length, 1, 5000));
    }

    [Fact]
    public void A_replaced_large_record_is_remembered_alike_whether_it_was_read_or_in_memory()
    {
        // One replica reads the value that it replaces. The other one has it in memory, from an entry that was executed in the
        // same batch.
        byte[][] values = [new byte[20_000], B("1")];
        values[0].AsSpan().Fill(7);
        Array.ForEach(values, value => Execute(_wrong, _here, b => b.Put(B("{t}a"), value)));
        _there.Add(
            _healthy.Machine.Execute([
                .. values.Select(
                    (value, i) => _healthy.EntryAt((ulong)i + 1, new WriteBatchBuilder().Command().Put(B("{t}a"), value).Build())
                ),
            ])
        );

        Assert.Null(Found());
        Assert.Equal(
            _here.Between(0, 2).Writes.Select(w => w.Before.ToArray()),
            _there.Between(0, 2).Writes.Select(w => w.Before.ToArray())
        );
    }

    [Fact]
    public void An_entry_with_too_many_effects_is_dropped_with_all_earlier_ones()
    {
        Execute(_wrong, _here, b => b.Put(B("{t}a"), B("1")));
        Execute(_wrong, _here, b => Enumerable.Range(0, 500).ToList().ForEach(i => b.Command().Put(B($"{{t}}{i}"), new byte[5_000])));
        Execute(_wrong, _here, b => b.Put(B("{t}a"), B("2")));
        EntryWrites known = _here.Between(0, ulong.MaxValue);
        Assert.Equal((3UL, 3UL, "{t}a"), (known.First, known.Last, S(Assert.Single(known.Writes).Key)));
    }

    private void Both(Action<WriteBatchBuilder> command)
    {
        Execute(_wrong, _here, command);
        Execute(_healthy, _there, command);
    }

    private static void Execute(StateFixture on, RecentWrites writes, Action<WriteBatchBuilder> command)
    {
        var batch = new WriteBatchBuilder().Command();
        command(batch);
        ExecutedEntries executed = on.Machine.Execute([on.NextEntry(batch.Build())]);
        writes.Add(executed);

        // A batch is recorded twice if its first commit failed.
        writes.Add(executed);
        on.Machine.Commit(executed);
    }

    // Uses the wire encoding.
    private (ulong Index, IReadOnlyList<DivergentRecord> Records)? Found()
    {
        RecentWritesRequest request = EvidenceCodec.DecodeRecentWritesRequest(
            EvidenceCodec.Encode(new RecentWritesRequest(_wrong.Group, 0, _wrong.Machine.Applied.Index))
        );
        EntryWrites answer = EvidenceCodec.DecodeWrites(EvidenceCodec.Encode(_there.Between(request.After, request.UpTo)));
        return _here.Between(request.After, request.UpTo).FindDifference(answer);
    }

    private static string ValueOf(ReadOnlyMemory<byte>? row) => S(row!.Value[StateRecord.HeaderSize..]);
}
