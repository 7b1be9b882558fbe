using System.Runtime.CompilerServices;

namespace Lattice.Client.Core.Recipes;

/// <summary>Finds the time to live with which a new value ends when the former one would have. One for each client; thread-safe.</summary>
internal sealed class ExpiryKeeper
{
    private static readonly ConditionalWeakTable<ILatticeClient, ExpiryKeeper> Known = [];
    private static readonly TimeSpan ReadingLifetime = TimeSpan.FromMinutes(1);

    private readonly ILatticeClient _client;
    private readonly TimeProvider _time;
    private Reading? _reading;

    private ExpiryKeeper(ILatticeClient client) => (_client, _time) = (client, IClientClock.Of(client));

    /// <summary>The cluster's time at a timestamp of this process.</summary>
    private sealed record Reading(DateTimeOffset ClusterTime, long Timestamp);

    public static ExpiryKeeper Of(ILatticeClient client) => Known.GetValue(client, static client => new ExpiryKeeper(client));

    /// <summary>Returns the time until an expiry, which is rounded to a whole second.</summary>
    /// <remarks>
    /// A time to live begins when the write is executed, so the record ends a little later. The next rounding takes that back. Without it,
    /// a record that is updated all the time would never expire.
    /// </remarks>
    public async Task<TimeSpan> TimeUntilAsync(DateTimeOffset expiry, CancellationToken cancellation)
    {
        Reading? reading = Volatile.Read(ref _reading);
        if (reading is null || _time.GetElapsedTime(reading.Timestamp) > ReadingLifetime)
        {
            reading = await ReadClusterTimeAsync(cancellation).ConfigureAwait(false);
            Volatile.Write(ref _reading, reading);
        }

        DateTimeOffset now = reading.ClusterTime + _time.GetElapsedTime(reading.Timestamp);
        long endMs = (expiry.ToUnixTimeMilliseconds() + 500) / 1000 * 1000;
        return TimeSpan.FromMilliseconds(Math.Max(1, endMs - now.ToUnixTimeMilliseconds()));
    }

    /// <summary>Corrects the local clock by as little as makes it agree with the expiry of a new lease.</summary>
    private async Task<Reading> ReadClusterTimeAsync(CancellationToken cancellation)
    {
        DateTimeOffset asked = _time.GetUtcNow();
        try
        {
            ulong id = await _client.GrantLeaseAsync(ReadingLifetime, cancellation).ConfigureAwait(false);
            var answered = new Reading(_time.GetUtcNow(), _time.GetTimestamp());
            LeaseInfo lease = await _client.GetLeaseAsync(id, cancellation).ConfigureAwait(false)
                ?? throw new LatticeUnavailableException("The cluster's time could not be read. Nothing was done. Repeat the update.");
            DateTimeOffset granted = lease.ExpiresAt - ReadingLifetime;
            long nearestTicks = Math.Min(Math.Max(granted.UtcTicks, asked.UtcTicks), answered.ClusterTime.UtcTicks);
            return answered with { ClusterTime = answered.ClusterTime.AddTicks(granted.UtcTicks - nearestTicks) };
        }
        catch (NotSupportedException)
        {
            // An application's test double need not have leases.
            return new Reading(_time.GetUtcNow(), _time.GetTimestamp());
        }
    }
}
