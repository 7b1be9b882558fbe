using Lattice.Core.Storage;
using Lattice.Node.Settings;

namespace Lattice.Cluster.Tests.Configuration;

public sealed class MemoryBudgetTests
{
    [Theory]
    [InlineData(0, 768, 768)]
    [InlineData(0, 4096, 2048)]
    [InlineData(0, 65_536, 16_384)]
    [InlineData(256, 65_536, 256)]
    public void The_default_follows_the_machine(long configuredMb, long availableMb, long expectedMb) =>
        Assert.Equal(expectedMb << 20, MemoryBudget.Of(configuredMb << 20, availableMb << 20).Bytes);

    [Theory]
    [InlineData(256)]
    [InlineData(1024)]
    [InlineData(2048)]
    [InlineData(65_536)]
    public void Caches_buffers_and_indexes_leave_almost_half_of_the_memory(long megabytes)
    {
        var budget = new MemoryBudget(megabytes << 20);
        RocksDbOptions state = budget.State(descriptors: 262_144);

        long buffers = (9 * budget.MemTableBytes) + budget.EntryCacheBytes + (state.Memtables * state.MemtableBytes);
        long indexes = (long)state.MaxOpenFiles << 19;

        Assert.InRange((double)(buffers + state.BlockCacheBytes + indexes) / budget.Bytes, 0.35, 0.55);
    }

    [Fact]
    public void The_state_leaves_most_descriptors_to_connections() =>
        Assert.Equal(128, new MemoryBudget(64L << 30).State(descriptors: 1024).MaxOpenFiles);
}
