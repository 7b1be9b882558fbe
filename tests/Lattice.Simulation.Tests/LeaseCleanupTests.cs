using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Tests;

/// <summary>The records of a lease end with it, whatever else its group has to clean up.</summary>
public sealed class LeaseCleanupTests
{
    private static readonly TimeSpan Life = TimeSpan.FromSeconds(5);

    private readonly ClientScenario _s = new();

    [Fact]
    public void A_lease_does_not_wait_for_records_that_expired_before_it() =>
        _s.Run(async () =>
        {
            await _s.DelayAsync(20_000);
            ulong lease = await GrantAsync(TimeSpan.FromMinutes(1), "own/");
            await Task.WhenAll(
                _s.KeysOf(1)
                    .Take(15_000)
                    .Chunk(100)
                    .Select(keys => keys.Aggregate(_s.Client.Transaction(), (all, key) => all.Put(key, "x", Life)).CommitAsync())
            );

            await AssertEndsInTimeAsync(lease, isBacklogLeft: () => _s.StateOf(1).NextExpiryMs is not null);
        });

    [Fact]
    public void A_lease_does_not_wait_for_leases_that_ended_before_it() =>
        _s.Run(async () =>
        {
            await _s.DelayAsync(20_000);
            ulong lease = await GrantAsync(TimeSpan.FromMinutes(1), "own/");
            await Task.WhenAll(Enumerable.Range(0, 3_000).Select(i => GrantAsync(Life, $"other/{i}/")));
            _s.Cluster.Machines.ToList().ForEach(machine => machine.SyncTime = 15 * VirtualClock.Millisecond);

            await AssertEndsInTimeAsync(lease);
        });

    /// <summary>Grants a lease in group 1, with one record.</summary>
    private async Task<ulong> GrantAsync(TimeSpan life, string prefix)
    {
        ulong lease;
        do
        {
            lease = await _s.Client.GrantLeaseAsync(life);
        } while (_s.Cluster.Catalog.GroupOf(SlotHash.SlotOf(SystemKeys.Lease(lease))) != 1 && await _s.Client.RevokeLeaseAsync(lease));

        await _s.Client.Transaction().PutWithLease(_s.KeysOf(1, prefix).First(), "x", lease).CommitAsync();
        return lease;
    }

    private async Task AssertEndsInTimeAsync(ulong lease, Func<bool>? isBacklogLeft = null)
    {
        Assert.True(await _s.Client.RenewLeaseAsync(lease, Life));
        long end = _s.Clock.Now + (long)Life.TotalMicroseconds;
        while (await _s.Client.GetAsync(_s.KeysOf(1, "own/").First()) is not null)
        {
            await _s.DelayAsync(20);
        }

        Assert.InRange(_s.Clock.Now - end, -200 * VirtualClock.Millisecond, 700 * VirtualClock.Millisecond);
        while (isBacklogLeft?.Invoke() == true)
        {
            await _s.DelayAsync(20);
            Assert.True(_s.Clock.Now - end <= 700 * VirtualClock.Millisecond, "The records that expired before the lease are still there.");
        }
    }
}
