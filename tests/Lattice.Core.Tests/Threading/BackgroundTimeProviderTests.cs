using System.Diagnostics;
using Lattice.Core.Threading;

namespace Lattice.Core.Tests.Threading;

public sealed class BackgroundTimeProviderTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly BackgroundTimeProvider _time = BackgroundTimeProvider.Shared;

    [Theory]
    [InlineData(0)]
    [InlineData(30)]
    [InlineData(1000)]
    public async Task No_timer_fires_too_early(int milliseconds)
    {
        long began = Stopwatch.GetTimestamp();
        await Task.Delay(TimeSpan.FromMilliseconds(milliseconds), _time).WaitAsync(Timeout);
        Assert.True(Stopwatch.GetElapsedTime(began) >= TimeSpan.FromMilliseconds(milliseconds));
    }

    [Fact]
    public async Task A_periodic_timer_fires_until_it_is_disposed()
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(10), _time);
        for (int i = 0; i < 5; i++)
        {
            Assert.True(await timer.WaitForNextTickAsync().AsTask().WaitAsync(Timeout));
        }

        timer.Dispose();
        Assert.False(await timer.WaitForNextTickAsync());
    }

    [Fact]
    public async Task A_new_timer_that_is_due_first_does_not_wait_for_earlier_ones()
    {
        using ITimer later = _time.CreateTimer(_ => { }, null, TimeSpan.FromHours(1), System.Threading.Timeout.InfiniteTimeSpan);
        await Task.Delay(TimeSpan.FromMilliseconds(20), _time).WaitAsync(Timeout);
        await Task.Delay(TimeSpan.FromMilliseconds(20), _time).WaitAsync(Timeout);
    }

    [Fact]
    public async Task A_changed_timer_fires_at_its_new_time()
    {
        var due = new TaskCompletionSource();
        using ITimer timer = _time.CreateTimer(
            _ => due.SetResult(),
            null,
            System.Threading.Timeout.InfiniteTimeSpan,
            System.Threading.Timeout.InfiniteTimeSpan
        );
        Assert.True(timer.Change(TimeSpan.FromHours(1), System.Threading.Timeout.InfiniteTimeSpan));
        Assert.True(timer.Change(TimeSpan.FromMilliseconds(10), System.Threading.Timeout.InfiniteTimeSpan));
        await due.Task.WaitAsync(Timeout);
        await timer.DisposeAsync();
        Assert.False(timer.Change(TimeSpan.Zero, System.Threading.Timeout.InfiniteTimeSpan));
    }

    [Fact]
    public async Task A_timer_runs_with_the_execution_context_of_its_creator()
    {
        var flowing = new AsyncLocal<string> { Value = "begun here" };
        var seen = new TaskCompletionSource<string?>();
        using ITimer timer = _time.CreateTimer(
            _ => seen.SetResult(flowing.Value),
            null,
            TimeSpan.FromMilliseconds(1),
            System.Threading.Timeout.InfiniteTimeSpan
        );
        flowing.Value = "changed";
        Assert.Equal("begun here", await seen.Task.WaitAsync(Timeout));
    }
}
