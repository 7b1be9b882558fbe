using Lattice.Core.Divergences;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Verification;
using static Lattice.Core.Tests.State.StateFixture;

namespace Lattice.Core.Tests.State;

public sealed class HeadTableTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(20_000)]
    [InlineData(3 << 20)]
    public void A_head_is_never_outdated_while_the_table_grows_overflows_and_is_filled_from_old_snapshots(long maxBytes)
    {
        var table = new HeadTable(maxBytes, seed: 1);
        GroupHeads heads = table.Open(group: 1);
        var random = new Random(1);
        Dictionary<string, ulong> revisions = Enumerable.Range(0, 1000).ToDictionary(key => $"{key}", _ => 1UL);
        int found = 0;
        for (ulong revision = 2; revision < 20_000; )
        {
            HeadFiller filler = heads.BeginFill(runInLoop: fill => fill());
            (string Key, ulong Revision)[] snapshot = [.. revisions.Select(record => (record.Key, record.Value))];
            for (ulong last = revision + (ulong)random.Next(300); revision <= last; revision++)
            {
                string key = $"{random.Next(2000)}";
                revisions.Remove(key);
                bool isPut = random.Next(3) > 0 && revisions.TryAdd(key, revision);
                heads.Set(B(key), isPut ? RecordOf(key, revision) : default);
            }

            Array.ForEach(snapshot, record => filler.Add(B(record.Key), RecordOf(record.Key, record.Revision).Row.Span));
            filler.Flush();
            foreach (string key in Enumerable.Range(0, 2000).Select(key => $"{key}"))
            {
                if (heads.Find(B(key)) is { Exists: true } head)
                {
                    Assert.Equal(revisions.GetValueOrDefault(key), head.Revision);
                    found++;
                }
            }
        }

        Assert.InRange(found, 1000, int.MaxValue);
        Assert.InRange(table.Bytes, 0, Math.Max(maxBytes, 2000));
    }

    [Fact]
    public void Nearly_all_heads_stay_while_there_is_room_and_each_takes_less_than_110_bytes()
    {
        const int Records = 100_000;
        var table = new HeadTable(64 << 20, seed: 1);
        GroupHeads heads = table.Open(group: 1);

        for (int key = 0; key < Records; key++)
        {
            heads.Set(B($"{key}"), RecordOf($"{key}", 1));
        }

        Assert.InRange(Enumerable.Range(0, Records).Count(key => heads.Find(B($"{key}")).Exists), 0.97 * Records, Records);
        Assert.InRange(table.Bytes, 0, 110 * Records);
    }

    [Fact]
    public void The_heads_of_a_replaced_state_are_not_found_and_the_scrub_drops_them()
    {
        var table = new HeadTable(1 << 20, seed: 1);
        GroupHeads other = table.Open(group: 2);
        other.Set("key"u8, RecordOf("key", 7));
        table.Open(group: 1).Set("key"u8, RecordOf("key", 1));

        GroupHeads replaced = table.Open(group: 1);
        table.Sweep();

        Assert.Equal((false, 7UL, 1L), (replaced.Find("key"u8).Exists, other.Find("key"u8).Revision, table.Count));
    }

    [Fact]
    public void No_flipped_bit_gives_a_wrong_head_and_the_scrub_finds_each()
    {
        for (int seed = 0; seed < 3000; seed++)
        {
            var table = new HeadTable(0, (ulong)seed);
            GroupHeads heads = table.Open(group: 1);
            heads.Set("key"u8, RecordOf("key", 1));

            Assert.True(table.FlipBit(new Random(seed)));

            Assert.Equal(DivergenceKind.CacheChecksum, Assert.Throws<StateDivergenceException>(table.Sweep).Divergence.Kind);
            StateRecord found = default;
            Assert.True(Record.Exception(() => found = heads.Find("key"u8)) is null or StateDivergenceException);
            Assert.False(found.Exists);
        }
    }

    [Fact]
    public void The_scrub_fills_the_table_after_a_start_and_a_write_then_reads_no_row()
    {
        using var state = new StateFixture(cache: 0);
        state.Put("key", "value");
        state.Engine.Flush();
        state.Reopen();
        Assert.False(state.Machine.Records.Heads!.Find("key"u8).Exists);

        Scrub(state);
        LoseRow(state, "key");

        Assert.NotNull(state.Put("key", "other").Records[0]);
        Scrub(state);
    }

    [Fact]
    public void A_command_that_needs_the_value_notices_that_the_row_of_a_head_is_lost()
    {
        using var state = new StateFixture(cache: 0);
        state.Put("key", "value");
        LoseRow(state, "key");

        var failure = Assert.Throws<StateDivergenceException>(() => state.Write(new WriteBatchBuilder().Command().Get("key"u8)));

        Assert.Equal(DivergenceKind.CacheDifference, failure.Divergence.Kind);
    }

    [Fact]
    public void A_read_notices_that_the_row_of_a_head_is_lost()
    {
        using var state = new StateFixture(cache: 0);
        state.Put("key", "value");
        LoseRow(state, "key");

        var failure = Assert.Throws<StateDivergenceException>(() => state.Machine.Records.Read("key"u8));

        Assert.Equal((DivergenceKind.CacheDifference, DivergencePhase.Read), (failure.Divergence.Kind, failure.Divergence.Phase));
    }

    [Fact]
    public void A_prefetched_row_is_used_unless_its_record_was_written_meanwhile()
    {
        using var state = new StateFixture(cache: 0);
        state.Put("kept", "first");
        state.Put("written", "first");
        RecordStore records = state.Machine.Records;
        foreach (byte[] key in (byte[][])[B("kept"), B("written")])
        {
            records.Prefetched.Announce(key)!.Set(state.Engine.GetMany([records.Keys.Record(key).ToArray(), B("absent")])[0]);
        }

        state.Put("written", "second");
        LoseRow(state, "kept");

        Assert.Equal(("first", "second"), (state.Read("kept")?.Text, state.Read("written")?.Text));
    }

    [Fact]
    public void Replicas_agree_on_a_replaced_record_of_which_one_knew_only_the_head()
    {
        StateRecord whole = RecordOf("key", 1);
        var head = new StateRecord(whole.Row[..StateRecord.HeaderSize].ToArray(), whole.ValueLength);

        Assert.Null(WriteOver(head).FindDifference(WriteOver(whole)));
        DivergentRecord different = Assert.Single(WriteOver(head).FindDifference(WriteOver(RecordOf("key", 2)))!.Value.Records);

        ReportedDifference report = RecordComparison.Compare(1, different, redact: false);
        Assert.Equal([RecordField.Checksum, RecordField.Revision], report.Fields);
        Assert.Equal((1UL, null, null), (report.Own!.Revision, report.Own.ValueLength, report.ChecksumHolds));

        static EntryWrites WriteOver(StateRecord before) =>
            new(1, 1, [new EntryWrite(1, B("key"), EvidenceRow.OfReplaced(before).ToArray(), RecordOf("key", 3).Row)]);
    }

    private static StateRecord RecordOf(string key, ulong revision) => new(group: 1, B(key), revision, expiry: 0, "value"u8);

    private static void Scrub(StateFixture state)
    {
        HeadFiller heads = state.Machine.Records.Heads!.BeginFill(runInLoop: fill => fill());
        using GroupSnapshot view = state.Machine.OpenSnapshot();
        StateCheck.Run(view, DivergencePhase.Scrub, heads: heads);
    }

    private static void LoseRow(StateFixture state, string key)
    {
        using StateBatch batch = state.Engine.CreateBatch();
        batch.Delete(state.Machine.Keys.Record(B(key)));
        state.Engine.Write(batch);
    }
}
