using System.Diagnostics;
using Lattice.Core.Maintenance;

namespace Lattice.Core.Tests.Replication;

public sealed class ScrubThrottleTests
{
    private const int MegabytePerSecond = 1 << 20;

    [Fact]
    public void Bytes_read_at_full_speed_do_not_delay_later_reads()
    {
        var throttle = new ScrubThrottle(MegabytePerSecond, TimeProvider.System, CancellationToken.None) { IsHeld = false };
        throttle.Read(1 << 30);
        throttle.IsHeld = true;

        long start = Stopwatch.GetTimestamp();
        throttle.Read(MegabytePerSecond / 5);

        // Without the reset, this read waits for 17 minutes.
        Assert.True(Stopwatch.GetElapsedTime(start) < TimeSpan.FromMinutes(1));
    }

    [Fact]
    public async Task A_scrub_on_demand_ends_the_wait()
    {
        var throttle = new ScrubThrottle(1024, TimeProvider.System, CancellationToken.None);
        Task read = Task.Run(() => throttle.Read(1 << 20));
        throttle.IsHeld = false;

        await read.WaitAsync(TimeSpan.FromMinutes(1));
    }

    [Theory]
    [InlineData(true, 0, 4)]
    [InlineData(false, 0, 1)]
    [InlineData(true, 6L * 3600 << 20, 1)]
    public void A_busy_node_scrubs_more_slowly_unless_the_round_would_miss_its_deadline(bool isBusy, long stateBytes, int slowdown)
    {
        var time = new SteppingClock();
        var throttle = new ScrubThrottle(1 << 20, time, CancellationToken.None)
        {
            ProcessorTime = () => isBusy ? time.Elapsed * Environment.ProcessorCount : TimeSpan.Zero,
        };
        throttle.Begin(stateBytes, yields: true);
        throttle.Read(1 << 17);
        TimeSpan before = time.Elapsed;

        throttle.Read(1 << 17);

        Assert.InRange((time.Elapsed - before).TotalMilliseconds, 125 * slowdown, (125 * slowdown) + 300);
    }

    /// <summary>Advances with each look at it, so that no delay of the test changes what it measures.</summary>
    private sealed class SteppingClock : TimeProvider
    {
        public TimeSpan Elapsed { get; private set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => (Elapsed += TimeSpan.FromMilliseconds(50)).Ticks;
    }
}
