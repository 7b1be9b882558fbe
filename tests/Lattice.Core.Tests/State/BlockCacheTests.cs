using Lattice.Core.Storage;

namespace Lattice.Core.Tests.State;

public sealed class BlockCacheTests
{
    private const long Least = 8 << 20;

    [Theory]
    [InlineData(0, Least, Least)]
    [InlineData(1L << 40, 1L << 39, (1L << 40) - 1)]
    public void The_cache_gets_the_memory_that_the_process_leaves_and_never_less_than_its_own(long shared, long lowest, long highest)
    {
        using var folder = new TestFolder();
        using var engine = RocksDbEngine.Open(folder.Path, new RocksDbOptions { BlockCacheBytes = Least, SharedBytes = shared });
        IEngineStatistics figures = engine;
        Assert.Equal(Least, figures.GetStatistic("rocksdb.block-cache-capacity"));

        engine.AdaptToFreeMemory();

        Assert.InRange(figures.GetStatistic("rocksdb.block-cache-capacity"), lowest, highest);
    }
}
