using System.Globalization;
using Lattice.Client;
using Lattice.Grains;

namespace Lattice.Cli.Cluster;

/// <summary>The time of the nodes, by which records expire. The clock of the command's machine may be wrong.</summary>
internal sealed class ClusterClock(TimeProvider local) : TimeProvider
{
    private const int TimeoutMs = 1000;

    // Longer than a request can take.
    private static readonly TimeSpan LeaseTime = TimeSpan.FromHours(2);

    private TimeSpan _correction;

    /// <summary>Asks the nodes for their time. Until then, this is the local clock.</summary>
    public async Task SetAsync(LatticeClient client, TextWriter notices, CancellationToken cancellation)
    {
        try
        {
            DateTimeOffset asked = local.GetUtcNow();
            Set(asked, await ReadClocksAsync(client, cancellation));
        }
        catch (LatticeAccessException)
        {
            notices.WriteLine(
                "lattice: A token that can only read some keys cannot learn the nodes' time. So this machine's clock decides which records "
                    + string.Create(CultureInfo.InvariantCulture, $"have expired: {local.GetUtcNow():yyyy-MM-dd HH:mm:ss} UTC.")
            );
        }
    }

    /// <summary>Corrects the local clock by as little as makes it agree with the median of the nodes.</summary>
    /// <param name="asked">The local time before the nodes read theirs.</param>
    /// <param name="clocksMs">The times of the nodes; 0 for one that is silent, or of a version that does not tell.</param>
    public void Set(DateTimeOffset asked, IEnumerable<long> clocksMs)
    {
        long[] known = [.. clocksMs.Where(ms => ms > 0).Order()];
        if (known.Length > 0)
        {
            long medianMs = known[(known.Length - 1) / 2];
            long nearestMs = Math.Min(Math.Max(medianMs, asked.ToUnixTimeMilliseconds()), local.GetUtcNow().ToUnixTimeMilliseconds());
            _correction = TimeSpan.FromMilliseconds(medianMs - nearestMs);
        }
    }

    public override DateTimeOffset GetUtcNow() => local.GetUtcNow() + _correction;

    private static async Task<IEnumerable<long>> ReadClocksAsync(LatticeClient client, CancellationToken cancellation)
    {
        try
        {
            ClusterStatus status = await client.Administration.StatusAsync(TimeoutMs, cancellation);
            return status.Nodes.Select(node => node.ClockMs);
        }
        catch (LatticeAccessException)
        {
            return [await ReadClockOfLeaseAsync(client, cancellation)];
        }
    }

    /// <summary>A token without a role gets no status. But if it may write, it can see when a lease of its own was granted.</summary>
    private static async Task<long> ReadClockOfLeaseAsync(LatticeClient client, CancellationToken cancellation)
    {
        ulong id = await client.GrantLeaseAsync(LeaseTime, cancellation);
        LeaseInfo lease = (await client.GetLeaseAsync(id, cancellation))!;
        await client.RevokeLeaseAsync(id, cancellation);
        return (lease.ExpiresAt - lease.TimeToLive).ToUnixTimeMilliseconds();
    }
}
