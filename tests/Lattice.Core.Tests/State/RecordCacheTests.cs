using Lattice.Core.State;

namespace Lattice.Core.Tests.State;

public sealed class RecordCacheTests
{
    [Fact]
    public void A_cache_that_has_filled_admits_a_record_at_its_second_read()
    {
        var cache = new RecordCache(100);
        Assert.Equal(100, Enumerable.Range(0, 10_000).Count(i => cache.Admits(1, BitConverter.GetBytes(i))));
        Assert.False(cache.Admits(1, "hot"u8));
        Assert.True(cache.Admits(1, "hot"u8));
    }

    [Fact]
    public void A_disabled_cache_admits_nothing() => Assert.False(new RecordCache(0).Admits(1, "key"u8));
}
