using Lattice.Core.Commands;
using Lattice.Core.State;
using Lattice.Grains.Requests;
using Lattice.Protocol;
using static Lattice.Core.Tests.State.StateFixture;

namespace Lattice.Core.Tests.State;

public class QueryTests
{
    [Fact]
    public void A_query_that_takes_several_turns_sees_one_snapshot()
    {
        using var f = new StateFixture();
        var batch = new QueryBatchBuilder();
        for (int i = 0; i < 200; i++)
        {
            f.Put($"k{i:000}", "before");
            batch.Get(B($"k{i:000}"));
        }

        byte[] whole = f.Machine.Query(batch.Scan([], []).Build()).ToArray();
        var slice = new TimeSlice(new SteppingTime(TimeSpan.FromMilliseconds(3)));
        byte[]? answer = f.Machine.Query(batch.Build(), slice, out SuspendedQuery? suspended);
        int turns = 1;
        for (; answer is null; turns++)
        {
            f.Put($"k{turns * 10:000}", "after");
            f.Delete($"k{199 - turns:000}");
            slice.Renew();
            answer = f.Machine.Resume(suspended!, slice);
        }

        suspended!.Dispose();
        Assert.Equal(whole, answer);
        Assert.InRange(turns, 3, 20);
    }

    [Fact]
    public void Pages_are_contiguous_without_gaps_or_repetitions()
    {
        using var f = new StateFixture();
        var batch = new WriteBatchBuilder();
        for (int i = 0; i < 1500; i++)
        {
            batch.Command().Put(B($"key-{i:D5}"), B($"value-{i}"));
        }

        f.Write(batch);
        var seen = new List<string>();
        byte[] from = [];
        int pages = 0;
        do
        {
            ScanResult page = QueryBatch.DecodeScan(f.Machine.Query(QueryBatch.EncodeScan(new ScanPage(from, default, 70, false))));
            seen.AddRange(page.Records.Select(r => S(r.Key)));
            from = page.Next.ToArray();
            pages++;
        } while (from.Length > 0);

        Assert.Equal(22, pages);
        Assert.Equal(Enumerable.Range(0, 1500).Select(i => $"key-{i:D5}"), seen, StringComparer.Ordinal);
    }

    [Fact]
    public void A_page_ends_at_the_lower_of_the_clients_and_the_servers_limit()
    {
        using var f = new StateFixture(new StateLimits { MaxScanRecords = 5, MaxScanBytes = 40 });
        for (int i = 0; i < 8; i++)
        {
            f.Put($"{i}", "123456789");
        }

        Assert.Equal(4, f.Scan("", "").Records.Count);
        Assert.Equal(5, f.Scan("", "", keysOnly: true).Records.Count);
        Assert.Equal(2, f.Scan("", "", limit: 2).Records.Count);
        Assert.Single(f.Scan("", "", bytes: 1).Records);
        Assert.Equal("4", S(f.Scan("", "", limit: 4).Next));
        Assert.True(f.Scan("4", "", limit: 4).Next.IsEmpty);
        Assert.True(f.Scan("0", "4", limit: 4).Next.IsEmpty);
    }

    [Fact]
    public void A_range_includes_its_first_and_excludes_its_last_key()
    {
        using var f = new StateFixture();
        f.Put("a", "1");
        f.Put("b", "2");
        f.Put("c", "3");
        Assert.Equal(["a", "b"], f.Scan("a", "c").Records.Select(r => S(r.Key)), StringComparer.Ordinal);
        Assert.Empty(f.Scan("c", "c").Records);
        Assert.Empty(f.Scan("c", "a").Records);
        Assert.Equal(["b", "c"], f.Scan("aa", "").Records.Select(r => S(r.Key)), StringComparer.Ordinal);
        Assert.All(f.Scan("", "", keysOnly: true).Records, r => Assert.True(r.Record.Value.IsEmpty));
    }

    [Fact]
    public void A_scan_sees_only_its_own_group()
    {
        using var f = new StateFixture(group: 1);
        f.Put("a", "1");
        var other = new StateMachine(f.Engine, 2, f.Limits, f.Cache);
        other.Apply([f.EntryAt(1, new WriteBatchBuilder().Command().Put(B("a"), B("other")).Command().Put(B("b"), B("other")).Build())]);
        Assert.Equal("1", S(Assert.Single(f.Scan("", "").Records).Record.Value));
        Assert.Equal("1", f.Value("a"));
        Assert.Equal("other", S(other.Get("a")));
    }

    [Fact]
    public void All_results_of_a_batch_are_from_one_snapshot_whose_index_is_returned()
    {
        using var f = new StateFixture();
        f.Put("a", "1");
        ReadOnlyMemory<byte> result = f.Machine.Query(new QueryBatchBuilder().Get(B("a")).Scan(B("a"), []).Get(B("x")).Build());
        Assert.Equal(f.Machine.Applied.Index, QueryBatch.AppliedIndexOf(result));
        FieldReader answers = QueryBatch.Begin(result, out uint count);
        Assert.Equal(3U, count);
        Assert.Equal("1", LatticeRecord.Read(ref answers)!.Text);
        Assert.Single(QueryBatch.ReadPage(ref answers).Records);
        Assert.Null(LatticeRecord.Read(ref answers));
        answers.End();
    }

    [Fact]
    public void Malformed_and_oversized_queries_are_refused()
    {
        using var f = new StateFixture(
            new StateLimits
            {
                MaxKeyBytes = 4,
                MaxResultBytes = 1000,
                MaxScanBytes = 100,
            }
        );
        byte[] good = new QueryBatchBuilder().Get(B("a")).Build();
        Assert.Equal(RefusalReason.Malformed, Code([]));
        Assert.Equal(RefusalReason.Malformed, Code([.. good, 0]));
        Assert.Equal(RefusalReason.Malformed, Code(good[..^1]));
        Assert.Equal(RefusalReason.Malformed, Code([2, .. good[1..]]));
        Assert.Equal(RefusalReason.Malformed, Code([1, 1, 0, 0, 0, 9, 0, 0]));
        Assert.Equal(RefusalReason.KeyTooLarge, Code(new QueryBatchBuilder().Get(B("12345")).Build()));
        Assert.Equal(RefusalReason.None, Code(new QueryBatchBuilder().Scan(B("1234\0"), []).Build()));
        Assert.Equal(RefusalReason.KeyTooLarge, Code(new QueryBatchBuilder().Scan(B("123456"), []).Build()));
        f.Put("a", new string('x', 500));
        Assert.Equal(RefusalReason.TransactionTooLarge, Code(new QueryBatchBuilder().Get(B("a")).Get(B("a")).Get(B("a")).Build()));

        RefusalReason Code(byte[] batch)
        {
            try
            {
                QueryBatch.Begin(f.Machine.Query(batch), out _);
                return RefusalReason.None;
            }
            catch (QueryRefusedException e)
            {
                return e.Reason;
            }
        }
    }

    [Fact]
    public void A_page_of_expired_records_only_returns_where_the_next_one_begins()
    {
        using var f = new StateFixture(
            new StateLimits
            {
                MaxScanBytes = 100,
                MaxScanRecords = 2,
                MaxExpiriesPerEntry = 1,
            }
        );
        for (int i = 0; i < 9; i++)
        {
            f.Put($"{i}", "1", ttl: 10);
        }

        f.Put("last", "1");
        f.MoveClock(f.Time + 10);
        ScanResult page = f.Scan("", "");
        Assert.Empty(page.Records);
        Assert.Equal("8", S(page.Next));
        Assert.Equal("last", S(Assert.Single(f.Scan(S(page.Next), "").Records).Key));
    }

    [Fact]
    public void Key_only_scans_read_a_limited_amount_of_large_records()
    {
        using var f = new StateFixture(new StateLimits { MaxScanBytes = 100, MaxScanRecords = 2 });
        f.Put("a", new string('x', 1000));
        f.Put("b", new string('x', 1000));
        f.Put("c", "");
        ScanResult page = Assert.Single(Scan(times: 1));
        Assert.Equal("a", S(Assert.Single(page.Records).Key));
        Assert.Equal("b", S(page.Next));

        // The limit holds for the whole request: later scans return no records and must be requested again.
        List<ScanResult> many = Scan(times: 100);
        Assert.Equal(page.Records.Count, many[0].Records.Count);
        Assert.All(many.Skip(5), late => Assert.True(late.Records.Count == 0 && !late.Next.IsEmpty));
        Assert.Equal(page.Records.Select(r => S(r.Key)), f.Scan(S(many[99].Next), "", keysOnly: true).Records.Select(r => S(r.Key)));

        List<ScanResult> Scan(int times)
        {
            var batch = new QueryBatchBuilder();
            for (int i = 0; i < times; i++)
            {
                batch.Scan([], [], keysOnly: true);
            }

            var pages = new List<ScanResult>();
            FieldReader answers = QueryBatch.Begin(f.Machine.Query(batch.Build()), out uint count);
            for (; count > 0; count--)
            {
                pages.Add(QueryBatch.ReadPage(ref answers));
            }

            answers.End();
            return pages;
        }
    }

    [Fact]
    public void The_cache_never_returns_data_that_the_engine_lacks()
    {
        using var f = new StateFixture(cache: 3);
        for (int round = 0; round < 20; round++)
        {
            for (int i = 0; i < 10; i++)
            {
                f.Put($"k{i}", $"{round}");
                Assert.Equal($"{round}", f.Value($"k{i}"));
            }

            f.Delete($"k{round % 10}");
            Assert.Null(f.Value($"k{round % 10}"));
            Assert.All(f.Scan("", "").Records, r => Assert.Equal(S(r.Record.Value), f.Value(S(r.Key))));
        }
    }

    [Fact]
    public void Executed_but_uncommitted_effects_are_invisible()
    {
        using var f = new StateFixture(keepsHeads: false);
        f.Put("a", "1");
        ExecutedEntries executed = f.Machine.Execute([
            f.NextEntry(new WriteBatchBuilder().Command().Put(B("a"), B("2")).Command().Delete(B("a")).Build()),
        ]);
        Assert.Equal("1", f.Value("a"));
        Assert.Equal(1UL, f.Machine.Applied.Index);
        Assert.Equal(["1->2", "2->"], executed.Effects.Select(e => $"{S(e.Before.Value)}->{S(e.After.Value)}"), StringComparer.Ordinal);
        f.Machine.Commit(executed);
        Assert.Null(f.Value("a"));
        Assert.Equal(2UL, f.Machine.Applied.Index);
    }

    [Fact]
    public void Large_records_and_no_cache_at_all_work_too()
    {
        using var f = new StateFixture(cache: 0);
        string large = new('x', 1 << 20);
        f.Put("a", large);
        Assert.Equal(large, f.Value("a"));
        Assert.Equal(0, f.Cache.Count);
        using var g = new StateFixture();
        g.Put("a", "small");
        Assert.Equal("small", g.Value("a"));
        Assert.Equal(1, g.Cache.Count);
        g.Put("a", large);
        Assert.Equal(large, g.Value("a"));
        Assert.Equal(0, g.Cache.Count);
    }
}
