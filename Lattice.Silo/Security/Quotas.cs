using System.Globalization;
using Lattice.Core.Commands;
using Lattice.Grains.Access;
using Lattice.Node.Usage;
using Lattice.Protocol.Changes;

namespace Lattice.Silo.Security;

/// <summary>Counts the requests of tokens, and rejects those that exceed a quota.</summary>
internal sealed class Quotas(LocalUsage usage)
{
    /// <summary>Counts a batch; returns the rejection if a quota is reached.</summary>
    /// <param name="token">The client's token.</param>
    /// <param name="isWrite">Whether it is a write batch.</param>
    /// <param name="batch">The batch.</param>
    /// <param name="requests">Number of its requests.</param>
    public AccessRefusedException? Admit(TokenRecord token, bool isWrite, ReadOnlySpan<byte> batch, out int requests)
    {
        requests = isWrite ? RequestCount.OfWrites(batch) : RequestCount.OfQueries(batch);
        Application application = usage.Of(token.Name);
        if (isWrite && application.Bytes >= token.QuotaBytes && BatchQuotas.FindLimited(batch, onlyGrowing: true) is { Count: > 0 } growing)
        {
            application.CountRejected(growing.Count);
            return OverBytes(token, application.Bytes, [.. growing]);
        }

        // A session begins with an empty query, which a delete needs too. A watch counts once, when it begins.
        bool isFree = !isWrite && (RequestCount.IsEmptyQuery(batch) || ChangeQuery.Continues(batch));
        if (!isFree && token.QuotaRequests is { } quota && !application.TryTake(requests, quota))
        {
            int[]? limited = isWrite ? [.. BatchQuotas.FindLimited(batch, onlyGrowing: false)] : null;
            if (limited is not [])
            {
                application.CountRejected(limited?.Length ?? requests);
                return OverRequests(token, limited);
            }
        }

        application.CountAccepted(isFree ? 0 : requests);
        return null;
    }

    /// <summary>Counts one request to another key space; returns the rejection if the quota of requests is reached.</summary>
    public AccessRefusedException? Admit(TokenRecord token, bool isLimited)
    {
        Application application = usage.Of(token.Name);
        if (token.QuotaRequests is { } quota && !application.TryTake(1, quota) && isLimited)
        {
            application.CountRejected(1);
            return OverRequests(token, requests: null);
        }

        application.CountAccepted(1);
        return null;
    }

    private static AccessRefusedException OverBytes(TokenRecord token, long bytes, int[] requests) =>
        new(
            AccessRefusal.BytesQuota,
            string.Create(
                CultureInfo.InvariantCulture,
                $"The token '{token.Name}' has reached its quota of {token.QuotaBytes:N0} bytes: its records have {bytes:N0}. Nothing was "
                    + $"done. Delete records, or raise the quota with 'lattice token update {token.Name} --quota-bytes SIZE'."
            )
        )
        {
            Requests = requests,
        };

    private static AccessRefusedException OverRequests(TokenRecord token, int[]? requests) =>
        new(
            AccessRefusal.RequestQuota,
            string.Create(
                CultureInfo.InvariantCulture,
                $"The token '{token.Name}' has reached its quota of {token.QuotaRequests:N0} requests a second. Nothing was done. Repeat "
                    + $"the request later, or raise the quota with 'lattice token update {token.Name} --quota-requests NUMBER'."
            )
        )
        {
            Requests = requests,
        };
}
