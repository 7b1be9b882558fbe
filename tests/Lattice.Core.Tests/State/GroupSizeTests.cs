using System.Text;
using Lattice.Core.Storage;

namespace Lattice.Core.Tests.State;

public sealed class GroupSizeTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public void Each_group_has_the_size_of_its_own_small_and_large_records()
    {
        (int Records, int ValueBytes)[] groups = [(5_000, 1_000), (10, 1_000_000), (100, 20_000), (6_000, 17_000), (0, 0)];
        using var folder = new TestFolder();
        using var inner = RocksDbEngine.Open(folder.Path, new RocksDbOptions());
        using var engine = new BufferedStateEngine(inner, 1 << 20, () => { });
        for (uint group = 0; group < groups.Length; group++)
        {
            Write(inner, group, groups[group].Records, groups[group].ValueBytes);
        }

        engine.Flush();
        for (uint group = 0; group < groups.Length; group++)
        {
            long bytes = groups[group].Records * groups[group].ValueBytes;
            Assert.InRange(engine.ApproximateSize(group, epoch: 3), 0.8 * bytes, 1.2 * bytes);
        }
    }

    [Fact]
    public void Values_from_4_KiB_on_are_in_blob_files_and_count_for_their_groups()
    {
        (int Records, int ValueBytes)[] groups = [(3_000, 4_096), (6_000, 4_096), (10, 1_000_000), (0, 0)];
        using var folder = new TestFolder();
        using var engine = RocksDbEngine.Open(folder.Path, new RocksDbOptions());
        for (uint group = 0; group < groups.Length; group++)
        {
            Write(engine, group, groups[group].Records, groups[group].ValueBytes, randomBytes: groups[group].ValueBytes);
        }

        engine.Flush();

        long[] written = [.. groups.Select(group => group.Records * group.ValueBytes)];
        Assert.InRange(engine.BlobBytes, written.Sum(), 1.1 * written.Sum());
        long[] sizes = StoredSize.WithBlobs(engine, [.. groups.Select((_, group) => StoredSize.Of(engine, (uint)group, epoch: 3))]);
        Assert.All(sizes, (size, group) => Assert.InRange(size, 0.8 * written[group], 1.2 * written[group]));
    }

    [Fact]
    public void Records_count_before_they_are_flushed()
    {
        using var folder = new TestFolder();
        using var engine = RocksDbEngine.Open(folder.Path, new RocksDbOptions());
        Write(engine, 1, 5_000, 1_000);

        // RocksDB estimates from the random levels of a skip list.
        Assert.InRange(engine.ApproximateSize(1, epoch: 3), 100_000, 6_000_000);
    }

    [Fact]
    public void A_group_shrinks_without_further_writes_after_its_records_were_deleted()
    {
        using var folder = new TestFolder();
        using var engine = RocksDbEngine.Open(folder.Path, new RocksDbOptions());
        Write(engine, 1, 5_000, 1_000);
        engine.Flush();
        DeleteMost(engine);

        Assert.True(SpinWait.SpinUntil(() => engine.ApproximateSize(1, epoch: 3) < 200_000, Timeout), "The group stays large.");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Deleted_records_that_a_compaction_kept_for_a_snapshot_are_freed_without_further_writes(bool isRequested)
    {
        using var folder = new TestFolder();
        using var engine = RocksDbEngine.Open(folder.Path, new RocksDbOptions());
        Write(engine, 1, 5_000, 1_000);
        engine.Flush();
        using (engine.Snapshot())
        {
            DeleteMost(engine);
            IEngineStatistics figures = engine;
            Assert.True(SpinWait.SpinUntil(() => figures.GetStatistic("rocksdb.num-files-at-level0") == 0, Timeout));
        }

        if (isRequested)
        {
            engine.Compact(StateKeys.EpochStart(1, 0), StateKeys.EpochStart(2, 0), () => long.MaxValue, CancellationToken.None);
        }

        Assert.True(
            SpinWait.SpinUntil(() => engine.ApproximateSize(1, epoch: 3) < 200_000, isRequested ? TimeSpan.Zero : Timeout),
            "It is large."
        );
    }

    [Fact]
    public void A_closed_engine_reports_no_size()
    {
        using var folder = new TestFolder();
        var engine = RocksDbEngine.Open(folder.Path, new RocksDbOptions());
        Write(engine, 1, 100, 1_000);
        engine.Dispose();
        Assert.Equal(0, engine.ApproximateSize(1, epoch: 3));
    }

    private static void DeleteMost(RocksDbEngine engine)
    {
        var keys = new StateKeys(1, epoch: 3);
        using StateBatch batch = engine.CreateBatch();
        for (int i = 100; i < 5_000; i++)
        {
            RecordRows.Delete(batch, keys, Encoding.UTF8.GetBytes($"key/{i}"), wasLarge: false);
        }

        engine.Write(batch);
        engine.Flush();
    }

    private static void Write(RocksDbEngine engine, uint group, int records, int valueBytes, int randomBytes = 1_000)
    {
        var keys = new StateKeys(group, epoch: 3);
        var random = new Random(1);
        byte[] row = new byte[StateRecord.HeaderSize + valueBytes];
        using StateBatch batch = engine.CreateBatch();
        for (int i = 0; i < records; i++)
        {
            random.NextBytes(row.AsSpan(StateRecord.HeaderSize, randomBytes));
            RecordRows.Put(batch, keys, Encoding.UTF8.GetBytes($"key/{i}"), row, wasLarge: false);
        }

        engine.Write(batch);
    }
}
