using Lattice.Client.Core.Coordination;
using Lattice.Client.Core.Recipes;

namespace Lattice.Client;

/// <summary>Locks and self-renewing leases for every <see cref="ILatticeClient"/>.</summary>
public static class CoordinationExtensions
{
    /// <summary>Waits for a lock. Contenders get it in the order of their arrival. It is not reentrant.</summary>
    /// <param name="client">The client.</param>
    /// <param name="name">Name of the lock, without <c>}</c>. Its records are under <c>locks/{name}/</c>.</param>
    /// <param name="options">Time to live and owner.</param>
    /// <param name="cancellation">Leaves the queue. It has no effect on a lock that was returned.</param>
    /// <exception cref="LatticeException">The cluster is unavailable at the start, or for longer than the time to live.</exception>
    public static async Task<LatticeLock> LockAsync(
        this ILatticeClient client,
        string name,
        LatticeLockOptions? options = null,
        CancellationToken cancellation = default
    ) => (await client.TryLockAsync(name, Timeout.InfiniteTimeSpan, options, cancellation).ConfigureAwait(false))!;

    /// <summary>As <see cref="LockAsync"/>, but returns null if others are still ahead after the wait, by default at once.</summary>
    public static Task<LatticeLock?> TryLockAsync(
        this ILatticeClient client,
        string name,
        TimeSpan wait = default,
        LatticeLockOptions? options = null,
        CancellationToken cancellation = default
    ) => new ContenderQueue(client, "locks", name).AcquireAsync(options ?? new LatticeLockOptions(), wait, cancellation);

    /// <summary>Grants a lease with a time to live from 1 s to 1 day, and renews it until it is disposed.</summary>
    /// <exception cref="LatticeException">The write failed.</exception>
    public static async Task<LatticeLease> LeaseAsync(
        this ILatticeClient client,
        TimeSpan timeToLive,
        CancellationToken cancellation = default
    )
    {
        KeepAlive.Check(timeToLive);
        long sent = IClientClock.Of(client).GetTimestamp();
        ulong id = await client.GrantLeaseAsync(KeepAlive.WithSkew(timeToLive), cancellation).ConfigureAwait(false);
        return new LatticeLease(client, id, timeToLive, sent);
    }
}
