using Lattice.Core.Maintenance;

namespace Lattice.Core.Tests.Replication;

public sealed class SnapshotPacerTests
{
    private readonly SnapshotPacer _pacer = new();

    [Fact]
    public void A_quick_snapshot_does_not_delay_the_next_one()
    {
        _pacer.Written(TimeSpan.FromSeconds(1));
        _pacer.Request();
        Assert.True(_pacer.TryTake(TimeSpan.Zero));
    }

    [Theory]
    [InlineData(10, 200)]
    [InlineData(3_600, 6 * 3_600)]
    public void A_request_after_a_slow_snapshot_is_taken_once_when_the_pause_ends(int tookSeconds, int pauseSeconds)
    {
        _pacer.Written(TimeSpan.FromSeconds(tookSeconds));
        _pacer.Request();
        Assert.False(_pacer.TryTake(TimeSpan.FromSeconds(pauseSeconds - 1)));
        Assert.True(_pacer.TryTake(TimeSpan.FromSeconds(1)));
        Assert.False(_pacer.TryTake(TimeSpan.FromSeconds(1)));
    }
}
