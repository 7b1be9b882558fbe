using System.Reflection;
using Lattice.Client.Core.Coordination;
using Lattice.Grains.Requests;
using Microsoft.Extensions.Time.Testing;

namespace Lattice.Client.Tests;

/// <summary>Locks whose requests are slow or fail.</summary>
public sealed class LockFailureTests
{
    private static readonly LatticeLockOptions Lasting = new() { TimeToLive = TimeSpan.FromHours(1) };

    private readonly FakeTimeProvider _time = new();
    private readonly InMemoryLatticeClient _store = new();

    [Fact]
    public void The_deadline_counts_from_when_the_last_successful_renewal_was_sent()
    {
        int attempts = 0;
        using var keepAlive = new KeepAlive(_time, TimeSpan.FromSeconds(100), _time.GetTimestamp(), RenewAsync);
        CancellationToken lost = keepAlive.Lost;

        // The first renewal fails at 40 s. The second is sent at 50 s and answered at 70 s. The third gets no answer.
        Advance(40);
        Advance(10);
        Advance(69);
        Assert.Equal((3, false), (attempts, lost.IsCancellationRequested));
        Advance(1);
        Assert.True(lost.IsCancellationRequested);

        void Advance(int seconds) => _time.Advance(TimeSpan.FromSeconds(seconds));

        Task<bool> RenewAsync(CancellationToken cancellation)
        {
            if (++attempts != 2)
            {
                return attempts == 1 ? throw new LatticeTimeoutException("no answer") : new TaskCompletionSource<bool>().Task;
            }

            Advance(20);
            return Task.FromResult(true);
        }
    }

    [Fact]
    public async Task A_contender_removes_its_record_after_an_unknown_outcome()
    {
        await Assert.ThrowsAsync<LatticeTimeoutException>(() => Failing("ExecuteAsync", new LatticeTimeoutException("")).LockAsync("job"));

        Assert.Empty(await _store.ScanAsync().ToListAsync());
    }

    [Theory]
    [InlineData("WatchAsync")]
    [InlineData("ScanAsync")]
    public async Task A_waiter_keeps_its_place_after_a_failure(string method)
    {
        LatticeLock holder = await _store.LockAsync("job", Lasting);
        Exception failure = method == "WatchAsync" ? new LatticeWatchExpiredException() : new LatticeUnavailableException("");
        Task<LatticeLock> waiter = Failing(method, failure).LockAsync("job", Lasting);

        await holder.DisposeAsync();

        await using LatticeLock next = await waiter;
        Assert.Equal(holder.FencingToken + 1, next.FencingToken);
    }

    [Fact]
    public async Task A_waiter_gets_the_lock_although_no_watch_reports_the_end_of_its_holder()
    {
        LatticeLock holder = await _store.LockAsync("job", Lasting);
        var watching = new TaskCompletionSource();
        ILatticeClient client = Intercept(
            (called, arguments) =>
            {
                if (called.Name == "WatchAsync")
                {
                    arguments = [KeyRange.Key("silent"), null, WatchOptions.None, arguments![^1]];
                    watching.TrySetResult();
                }

                return called.Invoke(_store, arguments);
            }
        );
        Task<LatticeLock> waiter = client.LockAsync("job", new() { TimeToLive = TimeSpan.FromSeconds(2) });
        await watching.Task;

        await holder.DisposeAsync();

        await using LatticeLock next = await waiter.WaitAsync(TimeSpan.FromMinutes(1));
        Assert.True(next.FencingToken > holder.FencingToken);
    }

    [Fact]
    public async Task Waiters_that_join_at_once_share_their_scans_and_do_not_repeat_them_while_they_wait()
    {
        const int Waiters = 200;
        LatticeLock holder = await _store.LockAsync("job", Lasting);
        var answering = new TaskCompletionSource();
        (int scans, int watches) = (0, 0);
        ILatticeClient client = Intercept(
            (called, arguments) =>
            {
                object? result = called.Invoke(_store, arguments);
                Interlocked.Add(ref watches, called.Name == "WatchAsync" ? 1 : 0);
                return called.Name == "ScanAsync" ? HoldAsync((IAsyncEnumerable<ScannedRecord>)result!) : result;
            }
        );
        LatticeLockOptions brief = new() { TimeToLive = TimeSpan.FromSeconds(3) };
        Task[] turns = [.. Enumerable.Range(0, Waiters).Select(async _ => await (await client.LockAsync("job", brief)).DisposeAsync())];

        answering.SetResult();
        Eventually.Holds(() => Volatile.Read(ref watches), begun => begun >= 2 * Waiters, TimeSpan.FromMinutes(1), () => "all watch again");

        Assert.InRange(scans, 1, Waiters / 2);
        await holder.DisposeAsync();
        await Task.WhenAll(turns).WaitAsync(TimeSpan.FromMinutes(1));

        async IAsyncEnumerable<ScannedRecord> HoldAsync(IAsyncEnumerable<ScannedRecord> scan)
        {
            Interlocked.Increment(ref scans);
            await answering.Task;
            await foreach (ScannedRecord found in scan)
            {
                yield return found;
            }
        }
    }

    [Theory]
    [InlineData(1_000)]
    [InlineData(4_000)]
    [InlineData(15_000)]
    public async Task A_lock_and_a_lease_outlast_their_loss_by_the_skew_of_the_cluster_clocks(int milliseconds)
    {
        var store = new InMemoryLatticeClient(_time);
        var timeToLive = TimeSpan.FromMilliseconds(milliseconds);
        await using LatticeLock held = await store.LockAsync("job", new() { TimeToLive = timeToLive });
        await using LatticeLease lease = await store.LeaseAsync(timeToLive);

        TimeSpan expected = TimeSpan.FromMilliseconds(Math.Max(milliseconds, (0.9 * milliseconds) + 500));
        Assert.Equal(_time.GetUtcNow() + expected, (await store.GetAsync(held.Key))!.ExpiresAt);
        Assert.Equal(expected, (await store.GetLeaseAsync(lease.Id))!.TimeToLive);
    }

    private static ILatticeClient Intercept(Func<MethodInfo, object?[]?, object?> call)
    {
        ILatticeClient client = DispatchProxy.Create<ILatticeClient, Interceptor>();
        ((Interceptor)client).Call = call;
        return client;
    }

    private ILatticeClient Failing(string method, Exception failure)
    {
        int calls = 0;
        return Intercept(
            (called, arguments) =>
            {
                object? result = called.Invoke(_store, arguments);
                return called.Name == method && ++calls == 1 ? throw failure : result;
            }
        );
    }

    public class Interceptor : DispatchProxy
    {
        public Func<MethodInfo, object?[]?, object?> Call { get; set; } = null!;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => Call(targetMethod!, args);
    }
}
