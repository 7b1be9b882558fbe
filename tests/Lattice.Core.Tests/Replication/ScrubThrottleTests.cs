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
}
