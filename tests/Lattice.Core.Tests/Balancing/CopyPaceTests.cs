using Lattice.Core.Sharding;

namespace Lattice.Core.Tests.Balancing;

public sealed class CopyPaceTests
{
    [Theory]
    [InlineData(0, 0)]
    [InlineData(1, 10)]
    public async Task A_copy_waits_for_ticks_only_while_clients_use_the_node(int batchesPerPage, int expectedTicks)
    {
        (long batches, int ticks) = (0, 0);
        var pace = new CopyPace(() => batches, () => Task.FromResult(++ticks));

        for (int page = 0; page < 40; page++)
        {
            batches += batchesPerPage;
            await pace.AfterPageAsync();
        }

        Assert.Equal(expectedTicks, ticks);
    }
}
