using Lattice.Embedded.Hosting;

namespace Lattice.Cluster.Tests.Membership;

public sealed class MonotonicTimeProviderTests
{
    [Theory]
    [InlineData(-1)]
    [InlineData(1)]
    public void Changing_the_wall_clock_does_not_affect_the_idle_time_of_grains(int days)
    {
        var clock = new SetClock();
        var monotonic = new MonotonicTimeProvider(clock);
        DateTimeOffset before = monotonic.GetUtcNow();
        clock.Calendar += TimeSpan.FromDays(days);
        clock.Timestamp += 2 * clock.TimestampFrequency;
        Assert.Equal(before + TimeSpan.FromSeconds(2), monotonic.GetUtcNow());
    }

    private sealed class SetClock : TimeProvider
    {
        public DateTimeOffset Calendar { get; set; } = DateTimeOffset.UnixEpoch.AddYears(60);

        public long Timestamp { get; set; } = 77;

        public override DateTimeOffset GetUtcNow() => Calendar;

        public override long GetTimestamp() => Timestamp;
    }
}
