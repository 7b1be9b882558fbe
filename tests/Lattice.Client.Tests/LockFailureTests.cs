using System.Reflection;
using Lattice.Client.Coordination;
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
        await Assert.ThrowsAsync<LatticeTimeoutException>(() => Failing("PutAsync", new LatticeTimeoutException("")).LockAsync("job"));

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

    private ILatticeClient Failing(string method, Exception failure)
    {
        ILatticeClient client = DispatchProxy.Create<ILatticeClient, Interceptor>();
        int calls = 0;
        ((Interceptor)client).Call = (called, arguments) =>
        {
            object? result = called.Invoke(_store, arguments);
            return called.Name == method && ++calls == 1 ? throw failure : result;
        };
        return client;
    }

    public class Interceptor : DispatchProxy
    {
        public Func<MethodInfo, object?[]?, object?> Call { get; set; } = null!;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => Call(targetMethod!, args);
    }
}
