using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Lattice.Core.Disk;
using Lattice.Core.Storage;

namespace Lattice.Core.Tests.State;

/// <summary>The buffer must behave like an engine with all writes, while the underlying engine has a prefix of them.</summary>
public sealed class BufferedStateEngineTests
{
    private static readonly byte[] First = [0];
    private static readonly byte[] End = [0xFF];
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void It_shows_all_writes_while_the_underlying_engine_has_a_prefix_of_them(int batch)
    {
        for (int seed = batch * 1000; seed < (batch * 1000) + 200; seed++)
        {
            try
            {
                using var inner = new MemoryEngine();
                new Life(seed, inner).Run(200);
            }
            catch (Exception e)
            {
                throw new InvalidOperationException(string.Create(CultureInfo.InvariantCulture, $"seed {seed}: {e.Message}"), e);
            }
        }
    }

    [Fact]
    public void While_the_volume_is_full_reads_work_and_a_write_is_refused_as_a_whole()
    {
        using var inner = new MemoryEngine();
        using var engine = new BufferedStateEngine(inner, memTableBytes: 1, () => { });
        Put(engine, "a", "1");
        inner.IsFull = true;
        Assert.Throws<DiskFullException>(engine.FlushMemTables);
        Assert.Throws<DiskFullException>(() => Put(engine, "b", "2"));
        Assert.Throws<DiskFullException>(engine.Flush);
        Assert.Equal(["a=1"], Rows(engine));
        Assert.Null(engine.Get("b"u8));

        inner.IsFull = false;
        Put(engine, "b", "2");
        engine.Flush();
        Assert.Equal(["a=1", "b=2"], Rows(inner));
    }

    [Fact]
    public async Task Scans_do_not_wait_for_stalled_writes()
    {
        using var stalled = new StalledEngine(new MemoryEngine());
        using var engine = new BufferedStateEngine(stalled, memTableBytes: 1 << 20, () => { });
        Put(engine, "a", "1");
        engine.FlushMemTables();
        stalled.Stall();
        Put(engine, "b", "2");
        Task passing = Task.Run(engine.FlushMemTables);
        await stalled.WriteWaits.WaitAsync(Limit);
        Put(engine, "c", "3");

        Assert.Equal(["a=1", "b=2", "c=3"], await Task.Run(() => Rows(engine)).WaitAsync(Limit));

        stalled.Resume();
        await passing;
        Assert.Equal(["a=1", "b=2", "c=3"], Rows(engine));
    }

    [Fact]
    public void Scans_between_writes_use_little_memory()
    {
        using var engine = new BufferedStateEngine(new MemoryEngine(), memTableBytes: 8 << 20, () => { });
        long before = GC.GetAllocatedBytesForCurrentThread();
        for (int i = 0; i < 500; i++)
        {
            Put(engine, "a", i.ToString(CultureInfo.InvariantCulture));
            Assert.Single(Rows(engine));
        }

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 32 << 20);
    }

    [Fact]
    public void Scans_do_not_cause_flushes()
    {
        int asked = 0;
        using var engine = new BufferedStateEngine(new MemoryEngine(), memTableBytes: 8 << 20, () => asked++);
        for (int i = 1; i <= 300; i++)
        {
            Put(engine, (i * 7919 % 1000).ToString(CultureInfo.InvariantCulture), new string('x', 1000));
            Assert.Equal(i, Rows(engine).Count);
        }

        Assert.Equal(0, asked);
    }

    [Fact]
    public void Changing_a_returned_value_does_not_change_the_stored_one()
    {
        using var inner = new MemoryEngine();
        using var engine = new BufferedStateEngine(inner, memTableBytes: 1 << 20, () => { });
        Put(engine, "a", "1");
        engine.Get("a"u8)![0] ^= 1;
        using (IStateSnapshot view = engine.Snapshot())
        {
            view.Get("a"u8)![0] ^= 1;
        }

        engine.FlushMemTables();
        Assert.Equal(["a=1"], Rows(inner));
    }

    [Fact]
    public void Each_memtable_requests_one_flush()
    {
        int asked = 0;
        using var engine = new BufferedStateEngine(new MemoryEngine(), memTableBytes: 1000, () => asked++);
        for (int i = 0; i < 1000 && asked == 0; i++)
        {
            Put(engine, i.ToString(CultureInfo.InvariantCulture), "1");
        }

        Put(engine, "a", "1");
        Assert.Equal(1, asked);
        engine.FlushMemTables();
        Put(engine, "a", "1");
        Assert.Equal(1, asked);
    }

    [Fact]
    public void Data_retained_by_snapshots_is_flushed_before_it_becomes_large()
    {
        int asked = 0;
        using var inner = new MemoryEngine();
        using var engine = new BufferedStateEngine(inner, memTableBytes: 1 << 20, () => asked++);
        for (int i = 0; i < 10 && asked == 0; i++)
        {
            Put(engine, "a", i.ToString(CultureInfo.InvariantCulture));
            engine.Snapshot().Dispose();
        }

        Assert.Equal(1, asked);
    }

    [Fact]
    public async Task Groups_read_and_write_during_flushes()
    {
        using var folder = new TestFolder();
        using var inner = RocksDbEngine.Open(folder.Path, new RocksDbOptions());
        using var engine = new BufferedStateEngine(inner, memTableBytes: 10_000, () => { });
        using var over = new CancellationTokenSource();
        Task passing = Task.Run(() =>
        {
            while (!over.IsCancellationRequested)
            {
                engine.FlushMemTables();
            }
        });
        await Task.WhenAll(
            Enumerable
                .Range(0, 4)
                .Select(group =>
                    Task.Run(() =>
                    {
                        for (int i = 0; i < 5000; i++)
                        {
                            string key = string.Create(CultureInfo.InvariantCulture, $"{group}/{i % 50}");
                            Put(engine, key, i.ToString(CultureInfo.InvariantCulture));
                            Assert.Equal(
                                i.ToString(CultureInfo.InvariantCulture),
                                Encoding.UTF8.GetString(engine.Get(Encoding.UTF8.GetBytes(key))!)
                            );
                            if (i % 10 == 0)
                            {
                                List<string> own = Rows(engine, [(byte)('0' + group)], [(byte)('1' + group)]);
                                Assert.Equal(Math.Min(i + 1, 50), own.Count);
                                Assert.Contains(string.Create(CultureInfo.InvariantCulture, $"{key}={i}"), own, StringComparer.Ordinal);
                            }

                            if (i % 500 == 0)
                            {
                                using IStateSnapshot view = engine.Snapshot();
                                Assert.Equal(
                                    i.ToString(CultureInfo.InvariantCulture),
                                    Encoding.UTF8.GetString(view.Get(Encoding.UTF8.GetBytes(key))!)
                                );
                            }
                        }
                    })
                )
        );
        await over.CancelAsync();
        await passing;
        engine.FlushMemTables();
        Assert.Equal(200, Rows(inner).Count);
        Assert.All(Rows(inner), row =>
            Assert.Equal(
                4950 + int.Parse(row.Split('/', '=')[1], CultureInfo.InvariantCulture),
                int.Parse(row.Split('=')[1], CultureInfo.InvariantCulture)
            )
        );
    }

    private static void Put(BufferedStateEngine engine, string key, string value)
    {
        using StateBatch batch = engine.CreateBatch();
        batch.Put(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value));
        engine.Write(batch);
    }

    private static List<string> Rows(IStateReader reader) => Rows(reader, First, End);

    private static List<string> Rows(IStateReader reader, byte[] from, byte[] to) => Rows(reader.Cursor(from, to));

    private static List<string> Rows(IStateCursor opened)
    {
        var rows = new List<string>();
        using IStateCursor cursor = opened;
        while (cursor.Next())
        {
            rows.Add($"{Encoding.UTF8.GetString(cursor.Key)}={Encoding.UTF8.GetString(cursor.Value)}");
        }

        Assert.False(cursor.Next());
        return rows;
    }

    private sealed class Life(int seed, MemoryEngine inner)
    {
        private readonly Random _random = new(seed);
        private readonly List<(IStateSnapshot View, List<string> Rows)> _views = [];
        private readonly Queue<(IStateCursor Cursor, List<string> Rows)> _cursors = [];
        private readonly List<List<string>> _history =
        [
            [],
        ];
        private ImmutableSortedDictionary<string, string> _model = ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);
        private int _behind;

        public void Run(int steps)
        {
            using var engine = new BufferedStateEngine(inner, _random.Next(1, 2000), () => { });
            for (int i = 0; i < steps; i++)
            {
                Step(engine);
                HoldsPrefix();
            }

            inner.IsFull = false;
            engine.Flush();
            Assert.Equal(_history[^1], Rows(inner));
            Assert.All(_views, v => Assert.Equal(v.Rows, Rows(v.View)));
        }

        private void Step(BufferedStateEngine engine)
        {
            switch (_random.Next(15))
            {
                case 0:
                    inner.IsFull = _random.Next(3) == 0;
                    break;
                case 1:
                    TryPassOn(engine);
                    break;
                case 2:
                    _views.Add((engine.Snapshot(), _history[^1]));
                    break;
                case 3:
                    (string from, string to) = Range();
                    IStateCursor cursor = engine.Cursor(Encoding.UTF8.GetBytes(from), Encoding.UTF8.GetBytes(to));
                    _cursors.Enqueue((cursor, RowsOf(_model.Where(r => IsIn(r.Key, from, to)))));
                    break;
                case 5 or 6:
                    // A cursor does not see the writes after it was opened.
                    if (_cursors.TryDequeue(out (IStateCursor Cursor, List<string> Rows) open))
                    {
                        Assert.Equal(open.Rows, Rows(open.Cursor));
                    }

                    break;
                case 4:
                    string key = Key();
                    Assert.Equal(
                        _model.GetValueOrDefault(key),
                        engine.Get(Encoding.UTF8.GetBytes(key)) is { } value ? Encoding.UTF8.GetString(value) : null
                    );
                    break;
                default:
                    Write(engine);
                    break;
            }
        }

        private void Write(BufferedStateEngine engine)
        {
            using StateBatch batch = engine.CreateBatch();
            ImmutableSortedDictionary<string, string> next = _model;
            for (int i = _random.Next(1, 6); i > 0; i--)
            {
                string key = Key();
                int kind = _random.Next(20);
                if (kind == 0)
                {
                    (string from, string to) = Range();
                    batch.DeleteRange(Encoding.UTF8.GetBytes(from), Encoding.UTF8.GetBytes(to));
                    next = next.RemoveRange(next.Keys.Where(k => IsIn(k, from, to)));
                }
                else if (kind < 6)
                {
                    batch.Delete(Encoding.UTF8.GetBytes(key));
                    next = next.Remove(key);
                }
                else
                {
                    string value = kind == 6 ? "" : _random.Next(1000).ToString(CultureInfo.InvariantCulture);
                    batch.Put(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value));
                    next = next.SetItem(key, value);
                }
            }

            try
            {
                engine.Write(batch);
                _model = next;
                _history.Add(RowsOf(_model));
            }
            catch (DiskFullException)
            {
                Assert.True(inner.IsFull);
            }
        }

        private void TryPassOn(BufferedStateEngine engine)
        {
            try
            {
                engine.FlushMemTables();
                Assert.Equal(_history[^1], Rows(inner));
            }
            catch (DiskFullException)
            {
                Assert.True(inner.IsFull);
            }
        }

        /// <summary>
        /// Checks that the underlying engine, which is all that a crash leaves, has the state after some write, and never goes
        /// back to an earlier one.
        /// </summary>
        private void HoldsPrefix()
        {
            List<string> rows = Rows(inner);
            _behind = _history.FindIndex(_behind, then => then.SequenceEqual(rows, StringComparer.Ordinal));
            Assert.True(_behind >= 0, "The engine behind holds what there never was.");
        }

        // Of three kinds of rows. The first key of each is its prefix.
        private string Key() => $"kind of {_random.Next(3)}{"abcdef"[^_random.Next(7)..]}";

        private (string From, string To) Range()
        {
            (string a, string b) = (Key(), Key());
            return string.CompareOrdinal(a, b) <= 0 ? (a, b) : (b, a);
        }

        private static bool IsIn(string key, string from, string to) =>
            string.CompareOrdinal(key, from) >= 0 && string.CompareOrdinal(key, to) < 0;

        private static List<string> RowsOf(IEnumerable<KeyValuePair<string, string>> rows) => [.. rows.Select(r => $"{r.Key}={r.Value}")];
    }
}
