using System.Text;
using Lattice.Core.Disk;
using Lattice.Core.Divergences;
using Lattice.Core.Storage;

namespace Lattice.Core.Tests.State;

public sealed class RocksDbEngineTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public void An_exceeded_quota_is_distinguished_from_a_full_volume_and_a_failed_disk()
    {
        Assert.IsType<DiskFullException>(
            RocksDbEngine.Translate(
                "The state cannot be written",
                new RocksDbException("IO error: No space left on device: While appending to file: /data/state/12.sst")
            )
        );
        Assert.Contains(
            "raise the quota",
            RocksDbEngine
                .Translate(
                    "The state cannot be written",
                    new RocksDbException("IO error: Disk quota exceeded: While appending to file: /data/state/12.sst")
                )
                .Message,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "errors of the disk",
            RocksDbEngine
                .Translate(
                    "The state cannot be written",
                    new RocksDbException("IO error: Input/output error: While fsync: /data/state/12.sst")
                )
                .Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void An_open_directory_is_reported_as_in_use()
    {
        using var folder = new TestFolder();
        using var engine = RocksDbEngine.Open(folder.Path, new RocksDbOptions());
        Assert.Contains(
            "in use by another process",
            Assert.Throws<StateEngineException>(() => RocksDbEngine.Open(folder.Path, new RocksDbOptions())).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Replaced_values_are_garbage_collected_even_with_few_blob_files()
    {
        const int ValueBytes = 100_000;
        const int Rounds = 60;
        using var folder = new TestFolder();
        using var engine = RocksDbEngine.Open(folder.Path, new RocksDbOptions());
        var random = new Random(1);
        byte[] value = new byte[ValueBytes];

        // Each round replaces nine values and adds one that stays, so no blob file ever consists of garbage only.
        void Write(int round)
        {
            using StateBatch batch = engine.CreateBatch();
            for (int i = 0; i < 10; i++)
            {
                random.NextBytes(value);
                batch.Put(Encoding.UTF8.GetBytes(i == 0 ? $"stays/{round}" : $"replaced/{i}"), value);
            }

            engine.Write(batch);
            engine.Flush();
        }

        // Each flush selects the blob files to rewrite by their garbage at that time. Waiting for the compaction makes the test
        // independent of the machine's speed.
        long Figure(string name) => ((IEngineStatistics)engine).GetStatistic(name);
        bool IsMerged() => Figure("rocksdb.compaction-pending") + Figure("rocksdb.num-running-compactions") == 0;
        for (int round = 0; round < Rounds; round++)
        {
            Write(round);
            Assert.True(SpinWait.SpinUntil(IsMerged, Timeout), "RocksDB does not come to an end with merging.");
        }

        // About a ninth of the written values is live.
        Assert.True(
            SpinWait.SpinUntil(() => BytesOfValues(folder.Path) < Rounds * 10 * ValueBytes / 3, Timeout),
            $"{BytesOfValues(folder.Path)} bytes of values are on disk."
        );
    }

    [Fact]
    public void A_corrupt_block_is_not_reported_as_a_lock()
    {
        using var folder = new TestFolder();
        using (var engine = RocksDbEngine.Open(folder.Path, new RocksDbOptions()))
        {
            using StateBatch batch = engine.CreateBatch();
            batch.Put("key"u8, "value"u8);
            engine.Write(batch);
            engine.Flush();
        }

        string file = Assert.Single(Directory.GetFiles(folder.Path, "*.sst"));
        byte[] bytes = File.ReadAllBytes(file);
        bytes[^150] ^= 1;
        File.WriteAllBytes(file, bytes);
        StateDivergenceException damaged = Assert.Throws<StateDivergenceException>(() =>
            RocksDbEngine.Open(folder.Path, new RocksDbOptions())
        );
        Assert.Contains("block", damaged.Message, StringComparison.Ordinal);
    }

    // RocksDB deletes files while they are counted.
    private static long BytesOfValues(string directory) =>
        new DirectoryInfo(directory)
            .EnumerateFiles("*.blob")
            .Sum(f =>
            {
                try
                {
                    return f.Length;
                }
                catch (FileNotFoundException)
                {
                    return 0;
                }
            });
}
