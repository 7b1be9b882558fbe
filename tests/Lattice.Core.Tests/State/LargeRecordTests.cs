using Lattice.Core.Divergences;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Verification;
using Lattice.Grains.Requests;
using static Lattice.Core.Tests.State.StateFixture;

namespace Lattice.Core.Tests.State;

/// <summary>Values of large records are stored in a row of their own, so commands that replace them need not read them.</summary>
public class LargeRecordTests
{
    private static readonly string Large = new('l', RecordRows.LargeValueBytes);

    [Fact]
    public void A_large_record_can_be_read_scanned_compared_and_returned()
    {
        using var f = new StateFixture();
        f.Put("a", Large);
        f.Put("b", "small");
        Assert.Equal(Large, f.Value("a"));
        Assert.Equal([Large, "small"], f.Scan("", "").Records.Select(r => S(r.Record.Value)));
        Assert.Equal(
            CommandStatus.Done,
            f.WriteOne(new WriteBatchBuilder().Command().IfValue(B("a"), B(Large)).Put(B("a"), B(Large + "2"))).Status
        );
        CommandResult refused = f.WriteOne(new WriteBatchBuilder().Command().IfRevision(B("a"), 1).Delete(B("a")));
        Assert.Equal((CommandStatus.ConditionFailed, Large + "2"), (refused.Status, S(refused.Records[0]!.Value)));
        CommandResult replaced = f.WriteOne(new WriteBatchBuilder().Command().Get(B("a")).Put(B("a"), B("now small")));
        Assert.Equal(Large + "2", S(replaced.Records[0]!.Value));
        Assert.Equal("now small", f.Value("a"));
    }

    [Fact]
    public void Both_rows_of_a_large_record_are_removed_when_it_shrinks_expires_or_is_deleted()
    {
        using var f = new StateFixture();
        f.Put("a", Large);
        f.Put("b", Large, ttl: 10);
        f.Put("c", Large);
        f.Put("d", Large);
        Assert.Equal(4, Apart(f));
        f.Put("a", "small");
        f.Delete("c");
        f.MoveClock(f.Time + 10);
        Assert.Equal(1, Apart(f));
        Assert.Equal(Large, f.Value("d"));
    }

    [Fact]
    public void Small_entries_that_read_or_replace_megabytes_are_executed_in_several_batches()
    {
        using var f = new StateFixture();
        f.Put("a", new string('a', 1 << 20));
        ulong next = f.Machine.Applied.Index + 1;
        ReadOnlyMemory<byte>[] batches =
        [
            new WriteBatchBuilder().Command().Get(B("a")).Build(),
            new WriteBatchBuilder().Command().IfAbsent(B("a")).Delete(B("a")).Build(),
        ];
        Core.Consensus.Entry[] entries = [.. Enumerable.Range(0, 10).Select(i => f.EntryAt(next + (ulong)i, batches[i % 2]))];

        ExecutedEntries executed = f.Machine.Execute(entries);
        Assert.Equal((4, next + 3), (executed.Entries.Count, executed.Position.Index));
        f.Machine.Commit(executed);
        Assert.Equal(6, f.Machine.Apply(entries[4..]).Count);
        Assert.Equal(next + 9, f.Machine.Applied.Index);
    }

    [Theory]
    [InlineData(RowKind.Record)]
    [InlineData(RowKind.LargeRecord)]
    public void Any_change_of_either_row_is_detected_by_reads_and_by_a_state_check(object kind)
    {
        using var f = new StateFixture();
        f.Put("a", Large);
        byte[] place = f.Machine.Keys.Fill((RowKind)kind, B("a")).ToArray();
        byte[] row = f.Engine.Get(place)!;
        foreach (int position in Enumerable.Range(0, 64).Concat([row.Length / 2, .. Enumerable.Range(row.Length - 40, 40)]))
        {
            byte[] changed = [.. row];
            changed[position] ^= 0x80;
            Store(f, place, changed);
            Assert.Equal(DivergenceKind.RecordChecksum, Assert.Throws<StateDivergenceException>(() => f.Read("a")).Divergence.Kind);
            Assert.Equal(DivergenceKind.RecordChecksum, Assert.Throws<StateDivergenceException>(() => Check(f)).Divergence.Kind);
        }

        Store(f, place, row);
        Check(f);
    }

    [Fact]
    public void A_missing_or_outdated_value_row_is_detected()
    {
        using var f = new StateFixture();
        f.Put("a", Large);
        byte[] place = f.Machine.Keys.Fill(RowKind.LargeRecord, B("a")).ToArray();
        byte[] older = f.Engine.Get(place)!;
        f.Put("a", Large + "2");
        foreach (byte[]? row in (byte[]?[])[null, older])
        {
            Store(f, place, row);
            Assert.Throws<StateDivergenceException>(() => f.Read("a"));
            Assert.Throws<StateDivergenceException>(() => Check(f));
        }
    }

    [Fact]
    public void A_command_that_replaces_a_large_record_detects_a_changed_head()
    {
        using var f = new StateFixture(keepsHeads: false);
        f.Put("a", Large);
        byte[] place = f.Machine.Keys.Record(B("a")).ToArray();
        byte[] head = f.Engine.Get(place)!;
        head[3] ^= 1;
        Store(f, place, head);
        Assert.Throws<StateDivergenceException>(() => f.Put("a", "next"));
    }

    [Fact]
    public void Heads_may_contain_different_parts_of_the_value()
    {
        using var f = new StateFixture();
        f.Put("a", Large);
        byte[] place = f.Machine.Keys.Record(B("a")).ToArray();
        byte[] whole = f.Engine.Get(f.Machine.Keys.Fill(RowKind.LargeRecord, B("a")).ToArray())!;
        foreach (int shown in (int[])[0, 4096])
        {
            byte[] head = [.. whole[..(StateRecord.HeaderSize + shown)], .. BitConverter.GetBytes(Large.Length)];
            head[23] |= 0x80;
            UInt128 hash = RowHash.Of(f.Machine.Keys.Group, RowKind.LargeRecord, B("a"), head);
            Store(f, place, [.. head, .. BitConverter.GetBytes(hash)]);
            Assert.Equal(Large, f.Value("a"));
            Assert.True(RecordRows.TryReadHead(place, f.Engine.Get(place)!, out StateRecord record));
            Assert.Equal((Large.Length, StateRecord.HeaderSize + shown), (record.ValueLength, record.Row.Length));
            Check(f);
        }

        f.Put("a", "next");
        Assert.Equal(0, Apart(f));
    }

    private static int Apart(StateFixture f)
    {
        int rows = 0;
        using IStateCursor cursor = f.Engine.Cursor(f.Machine.Keys.Start(RowKind.LargeRecord), f.Machine.Keys.End(RowKind.LargeRecord));
        while (cursor.Next())
        {
            rows++;
        }

        return rows;
    }

    private static void Check(StateFixture f)
    {
        using GroupSnapshot view = f.Machine.OpenSnapshot();
        StateCheck.Run(view, DivergencePhase.Scrub);
    }

    private static void Store(StateFixture f, byte[] place, byte[]? row)
    {
        using StateBatch batch = f.Engine.CreateBatch();
        if (row is null)
        {
            batch.Delete(place);
        }
        else
        {
            batch.Put(place, row);
        }

        f.Engine.Write(batch);
    }
}
