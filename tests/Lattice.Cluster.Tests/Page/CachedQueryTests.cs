using Lattice.Silo.Page;

namespace Lattice.Cluster.Tests.Page;

public sealed class CachedQueryTests
{
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(1);

    private int _looks;

    [Fact]
    public async Task Concurrent_callers_share_one_query()
    {
        var seen = new TaskCompletionSource<string?>();
        CachedQuery<string> watched = Watch(() => seen.Task, fresh: Long);

        Task<string?>[] viewers = [watched.GetAsync(Long), watched.GetAsync(Long), watched.GetAsync(Long)];
        seen.SetResult("all well");

        Assert.All(await Task.WhenAll(viewers), v => Assert.Equal("all well", v));
        Assert.Equal(1, _looks);
    }

    [Fact]
    public async Task Only_outdated_results_are_queried_again()
    {
        CachedQuery<string> lasting = Watch(() => Task.FromResult<string?>("seen"), fresh: Long);
        await lasting.GetAsync(Long);
        await lasting.GetAsync(Long);
        Assert.Equal(1, _looks);

        CachedQuery<string> fleeting = Watch(() => Task.FromResult<string?>("seen"), fresh: TimeSpan.Zero);
        await fleeting.GetAsync(Long);
        await fleeting.GetAsync(Long);
        Assert.Equal(3, _looks);
    }

    [Fact]
    public async Task A_caller_that_cannot_wait_gets_the_last_result()
    {
        var never = new TaskCompletionSource<string?>();
        CachedQuery<string> watched = Watch(() => _looks == 1 ? Task.FromResult<string?>("before") : never.Task, fresh: TimeSpan.Zero);

        Assert.Equal("before", await watched.GetAsync(Long));
        Assert.Equal("before", await watched.GetAsync(TimeSpan.FromMilliseconds(1)));
    }

    [Fact]
    public async Task A_long_outdated_result_is_not_returned()
    {
        var never = new TaskCompletionSource<string?>();
        var time = new ManualTime();
        var watched = new CachedQuery<string>(
            () => _looks++ == 0 ? Task.FromResult<string?>("yesterday") : never.Task,
            TimeSpan.Zero,
            time
        );

        Assert.Equal("yesterday", await watched.GetAsync(Long));
        time.Now += TimeSpan.FromDays(1);
        Assert.Null(await watched.GetAsync(TimeSpan.Zero));
    }

    [Fact]
    public async Task A_result_that_is_no_longer_available_is_not_returned()
    {
        CachedQuery<string> watched = Watch(() => Task.FromResult(_looks == 1 ? "before" : null), fresh: TimeSpan.Zero);

        Assert.Equal("before", await watched.GetAsync(Long));
        Assert.Null(await watched.GetAsync(Long));
    }

    [Fact]
    public async Task A_failed_query_is_reported_and_retried()
    {
        CachedQuery<string> watched = Watch(
            () => _looks == 1 ? throw new InvalidOperationException("first") : Task.FromResult<string?>("then"),
            fresh: Long
        );

        await Assert.ThrowsAsync<InvalidOperationException>(() => watched.GetAsync(Long));
        Assert.Equal("then", await watched.GetAsync(Long));
    }

    private CachedQuery<string> Watch(Func<Task<string?>> look, TimeSpan fresh) =>
        new(
            () =>
            {
                _looks++;
                return look();
            },
            fresh,
            TimeProvider.System
        );
}
