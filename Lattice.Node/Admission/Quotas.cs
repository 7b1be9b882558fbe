using System.Globalization;
using Lattice.Client.Core.Applications;
using Lattice.Core.Commands;
using Lattice.Grains.Access;
using Lattice.Node.Usage;
using Lattice.Protocol.Changes;

namespace Lattice.Node.Admission;

/// <summary>Counts the requests of tokens, and rejects those that exceed a quota.</summary>
internal sealed class Quotas(LocalUsage usage)
{
    // Beyond this, a token cannot use receipts, or records that look like those of the Orleans providers, to escape its quota.
    private const long MaxExcessBytes = 256 << 20;

    /// <summary>Counts a batch; returns the rejection if a quota is reached.</summary>
    /// <param name="token">The client's token.</param>
    /// <param name="isWrite">Whether it is a write batch.</param>
    /// <param name="batch">The batch.</param>
    /// <param name="requests">Number of its requests.</param>
    public AccessRefusedException? Admit(TokenRecord token, bool isWrite, ReadOnlySpan<byte> batch, out int requests)
    {
        requests = isWrite ? RequestCount.OfWrites(batch) : RequestCount.OfQueries(batch);
        TokenMeter meter = usage.MeterOf(token.Name);
        int[] growing = isWrite ? FindGrowingBeyondQuota(batch, meter.Bytes, token.QuotaBytes) : [];
        if (growing.Length > 0)
        {
            meter.CountRejected(growing.Length);
            return OverBytes(token, meter.Bytes, growing);
        }

        // A session begins with an empty query, which a delete needs too. A watch counts once, when it begins.
        bool isFree = !isWrite && (RequestCount.IsEmptyQuery(batch) || ChangeQuery.Continues(batch));
        if (!isFree && token.QuotaRequests is { } quota && !meter.TryTake(requests, quota))
        {
            int[] limited = isWrite ? [.. BatchQuotas.FindLimited(batch, onlyGrowing: false)] : [.. Enumerable.Range(0, requests)];

            // Other silos would declare a silo dead whose quota rejects the requests for its membership table.
            List<int> membership = isWrite
                ? RecordSearch.FindReplacing(batch, ProviderRecords.IsMembership)
                : RecordSearch.FindGets(batch, ProviderRecords.IsKeyOfMembership);

            // The client repeats the rest of a rejected batch, so membership takes from the quota only when it comes alone.
            int[] rejected = [.. limited.Except(membership)];
            if (rejected.Length == 0 && membership.Count > 0 && !meter.TryOverdraw(membership.Count, quota))
            {
                rejected = limited;
            }

            if (rejected.Length > 0)
            {
                meter.CountRejected(rejected.Length);
                return OverRequests(token, isWrite || rejected.Length < requests ? rejected : null);
            }
        }

        meter.CountAccepted(isFree ? 0 : requests);
        return null;
    }

    /// <summary>Counts one request to another key space; returns the rejection if the quota of requests is reached.</summary>
    public AccessRefusedException? Admit(TokenRecord token, bool isLimited)
    {
        TokenMeter meter = usage.MeterOf(token.Name);
        if (token.QuotaRequests is { } quota && !meter.TryTake(1, quota) && isLimited)
        {
            meter.CountRejected(1);
            return OverRequests(token, requests: null);
        }

        meter.CountAccepted(1);
        return null;
    }

    /// <summary>Returns the numbers of the commands that the quota of bytes rejects.</summary>
    public static int[] FindGrowingBeyondQuota(ReadOnlySpan<byte> batch, long usedBytes, long? quotaBytes)
    {
        if (quotaBytes is not { } quota || usedBytes < quota)
        {
            return [];
        }

        bool hasExceptions = usedBytes - quota < MaxExcessBytes;
        List<int> excepted = hasExceptions
            ?
            [
                .. RecordSearch.FindReplacing(batch, ProviderRecords.IsMembership),
                .. RecordSearch.FindGrowingOnly(batch, ProviderRecords.IsOfUpkeep),
                .. BatchQuotas.FindReceipts(batch),
            ]
            : [];
        return [.. BatchQuotas.FindLimited(batch, onlyGrowing: true).Except(excepted)];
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
