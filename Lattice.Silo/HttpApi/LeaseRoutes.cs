using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Lattice.Client;
using Lattice.Node.Records;
using Microsoft.AspNetCore.Mvc;

namespace Lattice.Silo.HttpApi;

/// <summary><c>/v1/leases</c></summary>
internal static class LeaseRoutes
{
    private const int MaxDays = 365;
    private const string Id = "Id of the lease, in hexadecimal digits.";

    public static async Task GrantAsync(ApiCall call, [FromQuery, Required, Description(Parameters.TimeToLive)] string? ttl)
    {
        TimeSpan timeToLive = ParseTimeToLive(ttl);
        ulong id = await call.Client.GrantLeaseAsync(timeToLive).ConfigureAwait(false);
        await ReplyAsync(call, id, timeToLive).ConfigureAwait(false);
    }

    // The caller repeats the time to live. A read of the lease would count towards the quota of requests, and a renewal does not.
    public static async Task RenewAsync(
        ApiCall call,
        [Description(Id)] string lease,
        [FromQuery, Required, Description(Parameters.TimeToLive)] string? ttl
    )
    {
        ulong id = LeaseText.Parse(lease);
        TimeSpan timeToLive = ParseTimeToLive(ttl);
        if (!await call.Client.RenewLeaseAsync(id, timeToLive).ConfigureAwait(false))
        {
            throw new LatticeLeaseExpiredException(id);
        }

        await ReplyAsync(call, id, timeToLive).ConfigureAwait(false);
    }

    /// <summary>Also succeeds if the lease has ended, so that a caller can repeat it.</summary>
    public static async Task RevokeAsync(ApiCall call, [Description(Id)] string lease)
    {
        ulong id = LeaseText.Parse(lease);
        await call.Client.RevokeLeaseAsync(id).ConfigureAwait(false);
        await ReplyAsync(call, id, timeToLive: null).ConfigureAwait(false);
    }

    private static TimeSpan ParseTimeToLive(string? ttl) =>
        Parameters.ParseTimeToLive(ttl ?? throw new FormatException("A lease needs a time to live. Add one, such as ?ttl=30s."), MaxDays);

    private static Task ReplyAsync(ApiCall call, ulong id, TimeSpan? timeToLive) =>
        call.ReplyAsync(new LeaseReport($"{id:x16}", timeToLive?.TotalSeconds), RecordJson.ForHttp.LeaseReport);
}
