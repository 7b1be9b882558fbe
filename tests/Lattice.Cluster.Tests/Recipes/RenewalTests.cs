using Lattice.Client;
using Microsoft.Extensions.Time.Testing;

namespace Lattice.Cluster.Tests.Recipes;

/// <summary>Locks, leases and watches on a clock that the test advances.</summary>
public sealed class RenewalTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan TimeToLive = new LatticeLockOptions().TimeToLive;

    private readonly FakeTimeProvider _time = new();
    private readonly InMemoryLatticeClient _client;

    public RenewalTests() => _client = new InMemoryLatticeClient(_time);

    [Fact]
    public async Task Renewals_keep_a_lease_and_a_lock_with_its_fencing_token()
    {
        await using LatticeLock held = await _client.LockAsync("job");
        await using LatticeLease lease = await _client.LeaseAsync(TimeToLive);

        for (int i = 0; i < 10; i++)
        {
            _time.Advance(TimeToLive / 2);
        }

        Assert.Equal(held.FencingToken, (await _client.GetAsync(held.Key))?.Revision);
        Assert.NotNull(await _client.GetLeaseAsync(lease.Id));
        Assert.False(held.Lost.IsCancellationRequested || lease.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task A_paused_holder_loses_the_lock_before_the_next_one_gets_it()
    {
        await using LatticeLock held = await _client.LockAsync("job");
        CancellationToken lost = held.Lost;

        _time.Advance(TimeToLive * 0.95);

        Assert.True(lost.IsCancellationRequested);
        Assert.Null(await _client.TryLockAsync("job"));
        Task<LatticeLock> waiter = _client.LockAsync("job");
        _time.Advance(TimeToLive * 0.1);
        await (await waiter.WaitAsync(Timeout)).DisposeAsync();
    }

    [Fact]
    public async Task A_leader_whose_record_is_deleted_stops_its_work_and_campaigns_again()
    {
        int terms = 0;
        Task running = new LeaderElection(_client, "job").RunAsync("a", (_, leading) =>
            ++terms == 1 ? Task.Delay(-1, leading) : Task.CompletedTask
        );
        await Eventually.HoldsAsync(() => terms == 1, Timeout, "the first term");

        await _client.DeletePrefixAsync("elections/");
        _time.Advance(TimeToLive / 2);

        await running.WaitAsync(Timeout);
        Assert.Equal(2, terms);
        Assert.Empty(await _client.ScanAsync().ToListAsync());
    }

    [Fact]
    public async Task A_watch_expires_with_the_history()
    {
        WatchToken token = await _client.GetWatchTokenAsync(KeyRange.All);
        await _client.PutAsync("a", "1");

        _client.DiscardHistory();

        await Assert.ThrowsAsync<LatticeWatchExpiredException>(async () => await _client.WatchAsync("", token).FirstAsync());
    }
}
