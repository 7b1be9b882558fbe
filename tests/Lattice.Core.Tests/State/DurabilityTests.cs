using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Wire;
using Lattice.Grains.Requests;
using static Lattice.Core.Tests.State.StateFixture;

namespace Lattice.Core.Tests.State;

public class DurabilityTests
{
    [Fact]
    public void After_a_crash_the_state_matches_its_applied_index()
    {
        using var folder = new TestFolder();
        var small = new RocksDbOptions { MemtableBytes = 64 << 10 };
        byte[] value = new byte[300];
        int reached = 0;
        for (int crash = 0; crash < 6; crash++)
        {
            using var engine = RocksDbEngine.Open(folder.Path, small);
            var machine = new StateMachine(engine, 1, new StateLimits(), new RecordCache(10));
            Assert.InRange(machine.Applied.Index, (ulong)reached, (ulong)(crash * 500));
            Check(engine, machine);
            for (ulong i = machine.Applied.Index + 1; i <= (ulong)((crash + 1) * 500); i++)
            {
                // Each entry writes its index to three records, one of them with a unique key, and expires or deletes others.
                byte[] batch = new WriteBatchBuilder(i % 3, i)
                    .Command(i)
                    .Put(B("{t}a"), BitConverter.GetBytes(i))
                    .Put(B("{t}b"), BitConverter.GetBytes(i))
                    .Put(B($"{{t}}{i:D6}"), value, i % 2 == 0 ? 1000UL : 0)
                    .Command()
                    .Delete(B($"{{t}}{i / 2:D6}"))
                    .Build();
                machine.Apply([new Entry(i, 1, EntryKind.Command, EntryPayload.Encode(i * 10, [batch]))]);
                if (i == 700)
                {
                    engine.Flush();
                    reached = 700;
                }
            }
        }

        static void Check(RocksDbEngine engine, StateMachine machine)
        {
            ulong index = machine.Applied.Index;
            if (index == 0)
            {
                return;
            }

            Assert.Equal(BitConverter.GetBytes(index), machine.Get("{t}a"));
            Assert.Equal(BitConverter.GetBytes(index), machine.Get("{t}b"));
            Assert.True(machine.Get($"{{t}}{index:D6}") is not null);
            Assert.Equal(index * 10, machine.ClockMs);

            // The same entries must produce the same rows on an engine that never crashed.
            using var f = new StateFixture(group: 1);
            byte[] value = new byte[300];
            for (ulong i = 1; i <= index; i++)
            {
                byte[] batch = new WriteBatchBuilder(i % 3, i)
                    .Command(i)
                    .Put(B("{t}a"), BitConverter.GetBytes(i))
                    .Put(B("{t}b"), BitConverter.GetBytes(i))
                    .Put(B($"{{t}}{i:D6}"), value, i % 2 == 0 ? 1000UL : 0)
                    .Command()
                    .Delete(B($"{{t}}{i / 2:D6}"))
                    .Build();
                f.Machine.Apply([new Entry(i, 1, EntryKind.Command, EntryPayload.Encode(i * 10, [batch]))]);
            }

            Assert.Equal(f.Rows(), Rows(engine, machine));
        }
    }

    [Fact]
    public void Flushed_data_survives_and_the_rest_is_lost_completely()
    {
        using var f = new StateFixture();
        f.Put("a", "1");
        f.Flush();
        f.Put("a", "2");
        f.Put("b", "2");
        f.Reopen();
        Assert.Equal(1UL, f.Machine.Applied.Index);
        Assert.Equal("1", f.Value("a"));
        Assert.Null(f.Value("b"));
    }

    [Fact]
    public void Large_values_are_stored_in_blob_files_and_replaced_ones_are_removed()
    {
        const int Rounds = 64;
        using var folder = new TestFolder();
        var random = new Random(1);
        byte[][] values = [.. Enumerable.Range(0, 8).Select(_ => new byte[64 << 10])];
        using (var engine = RocksDbEngine.Open(folder.Path, new RocksDbOptions()))
        {
            using StateBatch batch = engine.CreateBatch();
            for (int round = 0; round < Rounds; round++)
            {
                batch.Clear();
                for (byte key = 0; key < values.Length; key++)
                {
                    random.NextBytes(values[key]);
                    batch.Put([key], values[key]);
                }

                engine.Write(batch);
                engine.Flush();
            }

            long written = Rounds * values.Sum(v => v.LongLength);
            Assert.True(
                SpinWait.SpinUntil(() => Figure("rocksdb.total-blob-file-size") < written / 4, TimeSpan.FromSeconds(30)),
                $"{Figure("rocksdb.total-blob-file-size")} of {written} bytes are still there."
            );
            Assert.InRange(Figure("rocksdb.total-sst-files-size"), 1, values[0].Length);

            long Figure(string name) => ((IEngineStatistics)engine).GetStatistic(name);
        }

        using var again = RocksDbEngine.Open(folder.Path, new RocksDbOptions());
        using IStateCursor cursor = again.Cursor(default, new byte[] { (byte)values.Length });
        for (byte key = 0; key < values.Length; key++)
        {
            Assert.Equal(values[key], again.Get([key]));
            Assert.True(cursor.Next() && cursor.Value.SequenceEqual(values[key]));
        }
    }

    [Fact]
    public void The_initial_state_can_be_set_only_once()
    {
        using var f = new StateFixture();
        f.Machine.Bootstrap(SnapshotTests.Members, new LogPosition(1, 1));
        Assert.Equal(new LogPosition(1, 1), f.Machine.Applied);
        Assert.Throws<InvalidOperationException>(() => f.Machine.Bootstrap(SnapshotTests.Members, new LogPosition(1, 1)));
        f.Flush();
        f.Reopen();
        Assert.Equal([1, 2, 3], f.Machine.Configuration.Voters);
        Assert.Throws<InvalidOperationException>(() => f.Machine.Bootstrap(SnapshotTests.Members, new LogPosition(1, 1)));
        f.Put("a", "1");
        Assert.Equal(2UL, f.Machine.Applied.Index);
    }

    [Fact]
    public void Configurations_take_effect_with_their_entry_and_survive()
    {
        using var f = new StateFixture();
        var asked = new List<ulong>();
        Configuration next = SnapshotTests.Members with { Voters = [1, 2] };
        f.Machine.Apply(
            [
                new Entry(1, 1, EntryKind.Noop, default),
                new Entry(2, 1, EntryKind.Configuration, ConfigurationCodec.Encode(SnapshotTests.Members)),
            ],
            entry =>
            {
                asked.Add(entry.Index);
                return next;
            }
        );
        Assert.Equal([2UL], asked);
        Assert.Equal([1, 2], f.Machine.Configuration.Voters);
        f.Machine.Apply([new Entry(3, 1, EntryKind.Configuration, ConfigurationCodec.Encode(SnapshotTests.Members))]);
        f.Flush();
        f.Reopen();
        Assert.Equal([1, 2, 3], f.Machine.Configuration.Voters);
        Assert.Equal(new LogPosition(3, 1), f.Machine.Applied);
    }

    [Fact]
    public void Entries_that_fail_on_a_full_disk_have_no_effect_and_can_be_applied_again()
    {
        using var f = new StateFixture();
        using var engine = new FullEngine(f.Engine);
        var machine = new StateMachine(engine, 3, f.Limits, f.Cache);
        Entry first = f.EntryAt(1, new WriteBatchBuilder(9, 1).Command(1).Put(B("a"), B("1")).Build());
        machine.Apply([first]);
        engine.IsFull = true;
        Entry second = f.EntryAt(2, new WriteBatchBuilder(9, 2).Command(2).IfValue(B("a"), B("1")).Put(B("a"), B("2")).Build());
        Assert.Throws<DiskFullException>(() => machine.Apply([second]));
        Assert.Throws<DiskFullException>(() => machine.Apply([second]));
        Assert.Equal("1", S(machine.Get("a")));
        Assert.Equal(1UL, machine.Applied.Index);
        engine.IsFull = false;
        CommandResult result = WriteBatch.DecodeResults(machine.Apply([second])[0].BatchResults[0])[0];
        Assert.Equal(CommandStatus.Done, result.Status);
        Assert.Equal("2", S(machine.Get("a")));
        Assert.Equal(2UL, machine.Revision);
    }

    [Fact]
    public void A_second_process_on_the_same_directory_gets_a_clear_error()
    {
        using var folder = new TestFolder();
        using var engine = RocksDbEngine.Open(folder.Path, new RocksDbOptions());
        StateEngineException e = Assert.Throws<StateEngineException>(() => RocksDbEngine.Open(folder.Path, new RocksDbOptions()));
        Assert.Contains("in use by another process", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Open_snapshots_keep_a_closed_engine_alive_until_the_last_one_is_disposed()
    {
        using var folder = new TestFolder();
        RocksDbEngine engine = RocksDbEngine.Open(folder.Path, new RocksDbOptions());
        using (StateBatch batch = engine.CreateBatch())
        {
            batch.Put("a"u8, "1"u8);
            batch.Put("b"u8, "2"u8);
            engine.Write(batch);
        }

        engine.Flush();
        IStateSnapshot view = engine.Snapshot();
        IStateCursor cursor = view.Cursor(default, "c"u8.ToArray());
        Assert.True(cursor.Next());
        engine.Dispose();

        Assert.True(cursor.Next());
        Assert.Equal("2"u8, cursor.Value);
        Assert.Equal("1"u8, view.Get("a"u8)!);
        cursor.Dispose();
        using (IStateCursor next = view.Cursor(default, "c"u8.ToArray()))
        {
            Assert.True(next.Next());
        }

        Assert.Throws<StateEngineException>(() => RocksDbEngine.Open(folder.Path, new RocksDbOptions()));
        view.Dispose();
        Assert.Throws<ObjectDisposedException>(engine.Snapshot);
        using var again = RocksDbEngine.Open(folder.Path, new RocksDbOptions());
        Assert.Equal("1"u8, again.Get("a"u8)!);
    }

    [Fact]
    public void A_batch_can_be_cleared_and_reused_and_can_delete_a_range()
    {
        using var folder = new TestFolder();
        using var engine = RocksDbEngine.Open(folder.Path, new RocksDbOptions());
        using StateBatch batch = engine.CreateBatch();
        batch.Put("lost"u8, "1"u8);
        batch.Clear();
        batch.Put("a"u8, "1"u8);
        batch.Put("b"u8, default);
        batch.Put("c"u8, "3"u8);
        engine.Write(batch);
        using IStateSnapshot before = engine.Snapshot();
        batch.Clear();
        batch.Delete("missing"u8);
        batch.DeleteRange([], "c"u8);
        engine.Write(batch);
        Assert.Null(engine.Get("lost"u8));
        Assert.Null(engine.Get("a"u8));
        Assert.NotNull(engine.Get("c"u8));
        Assert.Empty(before.Get("b"u8)!);
        using IStateCursor cursor = before.Cursor(default, "c"u8.ToArray());
        Assert.True(cursor.Next());
        Assert.True(cursor.Key.SequenceEqual("a"u8) && cursor.Value.SequenceEqual("1"u8));
        Assert.True(cursor.Next());
        Assert.False(cursor.Next());
        Assert.False(cursor.Next());
    }
}
