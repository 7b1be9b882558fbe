using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Grains.Requests;
using static Lattice.Core.Tests.State.StateFixture;

namespace Lattice.Core.Tests.State;

/// <summary>Cursors over long runs of deleted rows that are not compacted yet.</summary>
public sealed class DeletedRowsTests
{
    private const int Rows = 40_000;

    [Theory]
    [InlineData("key/", true)]
    [InlineData("{tag}/", false)]
    public void A_page_of_a_scan_ends_among_them_unless_its_keys_have_one_tag(string prefix, bool ends)
    {
        using var f = new StateFixture();
        byte[][] keys = [.. Enumerable.Range(0, 8_000).Select(i => B($"{prefix}{i:D4}"))];
        f.Write(keys.Aggregate(new WriteBatchBuilder(), (batch, key) => batch.Command().Put(key, [1])));
        f.Write(keys[1..^1].Aggregate(new WriteBatchBuilder(), (batch, key) => batch.Command().Delete(key)));

        ScanResult first = f.Scan(prefix, prefix + "9");

        Assert.Equal(ends, !first.Next.IsEmpty);
        Assert.Equal(
            [prefix + "0000", prefix + "7999"],
            first.Records.Concat(ends ? f.Scan(S(first.Next), prefix + "9").Records : []).Select(r => r.KeyText)
        );
    }

    [Fact]
    public void A_page_with_one_tag_passes_them_in_several_turns_and_shows_one_moment()
    {
        using var f = new StateFixture();
        PutAndDeleteAllButTheEnds(f, timeToLive: _ => 0);
        var time = new ManualTime();
        var spent = new TimeSlice(time);
        time.Pass(TimeSpan.FromSeconds(1));

        byte[]? answer = f.Machine.Query(new QueryBatchBuilder().Scan(B("{t}/"), B("{t}0")).Build(), spent, out SuspendedQuery? suspended);
        Assert.Null(answer);
        using (suspended)
        {
            f.Delete("{t}/7999");
            f.Put("{t}/later", "1");
            Assert.Equal(["{t}/0000", "{t}/later"], f.Scan("{t}/", "{t}0").Records.Select(r => r.KeyText));
            answer = f.Machine.Resume(suspended!, spent);
        }

        ScanResult page = QueryBatch.DecodeScan(answer);
        Assert.Equal(["{t}/0000", "{t}/7999"], page.Records.Select(r => r.KeyText));
        Assert.True(page.Next.IsEmpty);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Expiry_passes_them_only_when_their_time_has_come(bool clockStopsBeforeThem)
    {
        using var f = new StateFixture();
        ulong began = f.Time;
        PutAndDeleteAllButTheEnds(f, timeToLive: i => (ulong)i + 1);
        if (clockStopsBeforeThem)
        {
            f.MoveClock(began + 1);
            Assert.InRange(f.Machine.NextExpiryMs!.Value, began + 2, began + 7_999);
            Assert.Single(f.Rows(recordsOnly: true));
        }

        f.MoveClock(began + 8_000);

        Assert.Empty(f.Rows(recordsOnly: true));
        Assert.Null(f.Machine.NextExpiryMs);
    }

    [Fact]
    public void A_record_expires_although_a_discarded_entry_had_removed_it()
    {
        using var f = new StateFixture();
        f.Put("a", "1", ttl: 10);
        f.Time += 100;
        f.Machine.Execute([f.NextEntry()]);
        f.Machine.DiscardExecuted();

        f.MoveClock(f.Time);

        Assert.Empty(f.Rows(recordsOnly: true));
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(false, 997)]
    [InlineData(true, 997)]
    public void Bounded_cursors_that_continue_each_other_return_every_row_once(bool readsSnapshot, int stepOfNewRows)
    {
        using var folder = new TestFolder();
        using var inner = RocksDbEngine.Open(folder.Path, new RocksDbOptions());
        using var engine = new BufferedStateEngine(inner, 64 << 20, () => { });
        Write(inner, _ => true, [1]);
        inner.Flush();
        Write(inner, i => i % 13_001 != 0, value: null);
        Write(engine, i => i % stepOfNewRows == 0, [2]);
        using IStateSnapshot snapshot = engine.Snapshot();
        Write(inner, _ => readsSnapshot, [3]);

        var found = new List<string>();
        int cursors = 0;
        for (byte[]? next = B("0"); next is not null; cursors++)
        {
            using IStateCursor rows = (readsSnapshot ? snapshot : (IStateReader)engine).BoundedCursor(next, B("9"));
            while (rows.Next() && !rows.HasGivenUp)
            {
                found.Add(S(rows.Key.ToArray()));
            }

            next = rows.HasGivenUp ? rows.Key.ToArray() : null;
        }

        Assert.InRange(cursors, 5, 20);
        Assert.Equal(Enumerable.Range(0, Rows).Where(i => i % 13_001 == 0 || i % stepOfNewRows == 0).Select(i => $"{i:D6}"), found);
    }

    [Fact]
    public void A_long_read_of_a_snapshot_does_not_keep_files_that_were_compacted()
    {
        using var folder = new TestFolder();
        using var engine = RocksDbEngine.Open(folder.Path, new RocksDbOptions());
        Write(engine, _ => true, [1]);
        engine.Flush();
        string file = Assert.Single(Directory.GetFiles(folder.Path, "*.sst"));
        using IStateSnapshot snapshot = engine.Snapshot();
        using IStateCursor rows = snapshot.Cursor(B("0"), B("9"));

        engine.Compact(B("0"), B("9"), () => long.MaxValue, CancellationToken.None);

        Assert.True(File.Exists(file));
        Assert.All(Enumerable.Range(0, Rows), i => Assert.Equal($"{i:D6}", rows.Next() ? S(rows.Key.ToArray()) : null));
        Assert.False(File.Exists(file));
    }

    private static void PutAndDeleteAllButTheEnds(StateFixture f, Func<int, ulong> timeToLive)
    {
        byte[][] keys = [.. Enumerable.Range(0, 8_000).Select(i => B($"{{t}}/{i:D4}"))];
        f.Write(keys.Index().Aggregate(new WriteBatchBuilder(), (batch, key) => batch.Command().Put(key.Item, [1], timeToLive(key.Index))));
        f.Write(keys[1..^1].Aggregate(new WriteBatchBuilder(), (batch, key) => batch.Command().Delete(key)));
    }

    private static void Write(IStateEngine engine, Func<int, bool> isWritten, byte[]? value)
    {
        using StateBatch batch = engine.CreateBatch();
        foreach (byte[] key in Enumerable.Range(0, Rows).Where(isWritten).Select(i => B($"{i:D6}")))
        {
            if (value is null)
            {
                batch.Delete(key);
            }
            else
            {
                batch.Put(key, value);
            }
        }

        engine.Write(batch);
    }
}
