using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Lattice.Client;
using Lattice.Silo.Records;
using Microsoft.AspNetCore.Mvc;

namespace Lattice.Silo.HttpApi;

/// <summary><c>/v1/leases</c></summary>
internal static class LeaseRoutes
{
    private const int MaxDays = 365;
    private const string Id = "Id of the lease, in hexadecimal digits.";

    public static Task GrantAsync(ApiCall call, [FromQuery, Required, Description(Parameters.TimeToLive)] string? ttl)
    {
        TimeSpan timeToLive = ParseTimeToLive(ttl);
        return IdempotentWrite.ServeAsync(call, async () =>
            AnswerOf(await call.Client.GrantLeaseAsync(timeToLive, call.Aborted).ConfigureAwait(false), timeToLive)
        );
    }

    // The caller repeats the time to live. A read of the lease would count towards the quota of requests, and a renewal does not.
    public static Task RenewAsync(
        ApiCall call,
        [Description(Id)] string lease,
        [FromQuery, Required, Description(Parameters.TimeToLive)] string? ttl
    )
    {
        ulong id = LeaseText.Parse(lease);
        TimeSpan timeToLive = ParseTimeToLive(ttl);
        return IdempotentWrite.ServeAsync(call, async () =>
            await call.Client.RenewLeaseAsync(id, timeToLive, call.Aborted).ConfigureAwait(false)
                ? AnswerOf(id, timeToLive)
                : throw new LatticeLeaseExpiredException(id)
        );
    }

    /// <summary>Also succeeds if the lease has ended, so that a caller can repeat it.</summary>
    public static Task RevokeAsync(ApiCall call, [Description(Id)] string lease)
    {
        ulong id = LeaseText.Parse(lease);
        return IdempotentWrite.ServeAsync(call, async () =>
        {
            await call.Client.RevokeLeaseAsync(id).ConfigureAwait(false);
            return AnswerOf(id, timeToLive: null);
        });
    }

    private static TimeSpan ParseTimeToLive(string? ttl) =>
        Parameters.ParseTimeToLive(ttl ?? throw new FormatException("A lease needs a time to live. Add one, such as ?ttl=30s."), MaxDays);

    private static WriteAnswer AnswerOf(ulong id, TimeSpan? timeToLive) =>
        WriteAnswer.Of(new LeaseReport($"{id:x16}", timeToLive?.TotalSeconds), RecordJson.ForHttp.LeaseReport);
}
