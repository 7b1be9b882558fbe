using Lattice.Core.Replication;

namespace Lattice.Core.Tests.Replication;

/// <summary>The clock that expires records must tolerate wrong wall clocks.</summary>
public sealed class GroupClockTests
{
    private const ulong Day = 86_400_000;

    private readonly SetClock _clock = new();

    [Fact]
    public void A_clock_that_was_a_day_ahead_advances_with_elapsed_time()
    {
        GroupClock group = At(_clock.CalendarMs + Day);
        ulong before = group.NowMs;
        _clock.Pass(TimeSpan.FromMinutes(16));
        group.MoveTo(_clock.CalendarMs);
        Assert.Equal(before + (15 * 60_000), group.NowMs);
    }

    [Fact]
    public void A_clock_that_was_a_day_ahead_returns_to_the_wall_clock()
    {
        GroupClock group = At(_clock.CalendarMs + Day);
        _clock.Pass(TimeSpan.FromDays(15));
        group.MoveTo(_clock.CalendarMs);
        Assert.NotEqual(_clock.CalendarMs, group.NowMs);
        _clock.Pass(TimeSpan.FromDays(1));
        group.MoveTo(_clock.CalendarMs);
        Assert.Equal(_clock.CalendarMs, group.NowMs);
    }

    [Fact]
    public void It_never_goes_back()
    {
        GroupClock group = At(_clock.CalendarMs);
        _clock.Calendar -= TimeSpan.FromDays(1);
        group.MoveTo(_clock.CalendarMs);
        Assert.Equal(_clock.CalendarMs + Day, group.NowMs);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    [InlineData(20_000)]
    public void A_single_wall_clock_that_is_days_off_is_ignored(int days)
    {
        ulong now = _clock.CalendarMs;
        var ownIsWrong = new ClusterWallClock(1, _clock);
        ownIsWrong.Heard(2, now);
        ownIsWrong.Heard(3, now);
        var anotherIsWrong = new ClusterWallClock(1, _clock);
        anotherIsWrong.Heard(2, now + (ulong)(days * (long)Day));
        anotherIsWrong.Heard(3, now);
        Assert.Equal(now, anotherIsWrong.NowMs([1, 2, 3]));
        _clock.Calendar += TimeSpan.FromDays(days);
        Assert.Equal(now, ownIsWrong.NowMs([1, 2, 3]));
        _clock.Pass(TimeSpan.FromSeconds(5));
        Assert.InRange(ownIsWrong.NowMs([1, 2, 3]), now + 4_800, now + 5_000);
        ownIsWrong.Heard(2, now + 5_000);
        ownIsWrong.Heard(3, now + 5_000);
        Assert.Equal(now + 5_000, ownIsWrong.NowMs([1, 2, 3]));
    }

    [Fact]
    public void Delayed_frames_do_not_slow_the_clock()
    {
        var wallClock = new ClusterWallClock(1, _clock);
        for (int i = 0; i < 20; i++)
        {
            ulong late = i < 10 ? 1UL : 400;
            wallClock.Heard(2, _clock.CalendarMs - late);
            wallClock.Heard(3, _clock.CalendarMs - (2 * late));
            Assert.Equal(_clock.CalendarMs, wallClock.NowMs([1, 2, 3]));
            _clock.Pass(TimeSpan.FromMilliseconds(100));
        }
    }

    [Fact]
    public void A_wall_clock_that_is_set_back_is_followed()
    {
        ulong now = _clock.CalendarMs;
        var wallClock = new ClusterWallClock(1, _clock);
        wallClock.Heard(2, now + Day);
        wallClock.Heard(3, now + Day);
        Assert.Equal(now + Day, wallClock.NowMs([1, 2, 3]));
        wallClock.Heard(2, now);
        wallClock.Heard(3, now);
        Assert.Equal(now, wallClock.NowMs([1, 2, 3]));
    }

    [Fact]
    public void The_wall_clocks_of_nonvoters_are_ignored()
    {
        var wallClock = new ClusterWallClock(1, _clock);
        wallClock.Heard(4, 1);
        wallClock.Heard(5, 1);
        Assert.Equal(_clock.CalendarMs, wallClock.NowMs([1, 2, 3]));
    }

    [Theory]
    [InlineData(60)]
    [InlineData(300)]
    [InlineData(8_000)]
    public void Revisions_stay_within_the_safe_integers_of_JSON_whatever_the_clock(int years)
    {
        _clock.Calendar = DateTimeOffset.UnixEpoch.AddYears(years);
        Assert.InRange(new ClusterWallClock(1, _clock).NowUs, 1_700_000_000_000_000UL, 1UL << 52);
    }

    private GroupClock At(ulong timeMs)
    {
        var group = new GroupClock(_clock);
        group.MoveTo(timeMs);
        return group;
    }

    private sealed class SetClock : TimeProvider
    {
        private long _steady = 12_345;

        public DateTimeOffset Calendar { get; set; } = DateTimeOffset.UnixEpoch.AddYears(60);

        public ulong CalendarMs => (ulong)Calendar.ToUnixTimeMilliseconds();

        public override long TimestampFrequency => 1_000;

        public void Pass(TimeSpan time)
        {
            _steady += (long)time.TotalMilliseconds;
            Calendar += time;
        }

        public override long GetTimestamp() => _steady;

        public override DateTimeOffset GetUtcNow() => Calendar;
    }
}
