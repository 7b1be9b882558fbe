using System.Diagnostics;
using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Grains.Requests;
using Lattice.Node.Routing;

namespace Lattice.Node.Compatibility;

/// <summary>Executes a query batch whose records are in several groups: gets, or a page of a scan.</summary>
internal sealed class HomeQuery(
    uint home,
    ShardRequest request,
    ActivityContext caller,
    ShardRouter router,
    ReplicaHost host,
    TimeProvider time
)
{
    private readonly HomeDeadline _deadline = new(request, time);

    public async Task<ShardReply> RunAsync()
    {
        List<ReadOnlyMemory<byte>>? keys = QueryBatchParts.ReadKeys(request.Payload);
        ScanPage? page = keys is null ? QueryBatchParts.ReadPage(request.Payload) : null;
        while (true)
        {
            ShardReply reply =
                keys is not null ? await GetAsync(host.Catalog, keys).ConfigureAwait(false)
                : page is not null ? await ScanAsync(host.Catalog, page).ConfigureAwait(false)
                : await QueryAsync(home, request.Payload).ConfigureAwait(false);
            bool isMoving = reply.Status == ShardStatus.Ok && QueryBatchParts.RefusalOf(reply.Payload) == RefusalReason.WrongGroup;
            if (!isMoving || (keys is null && page is null))
            {
                return reply;
            }

            if (!await _deadline.TryPauseAsync().ConfigureAwait(false))
            {
                return ShardReplies.Unavailable(home, reply.Leader);
            }
        }
    }

    private async Task<ShardReply> GetAsync(SystemCatalog catalog, List<ReadOnlyMemory<byte>> keys)
    {
        uint[] groups = [.. keys.Select(key => GroupOf(catalog, key))];
        uint[] asked = [.. groups.Append(home).Distinct()];
        (ShardReply? rejection, ShardReply[] replies) = await QueryAllAsync(asked, group =>
                QueryBatch.EncodeGets([.. keys.Where((_, i) => groups[i] == group)])
            )
            .ConfigureAwait(false);
        if (rejection is not null)
        {
            return rejection;
        }

        Queue<ReadOnlyMemory<byte>>[] records =
        [
            .. replies.Select(reply => new Queue<ReadOnlyMemory<byte>>(QueryBatchParts.ReadRecords(reply.Payload))),
        ];
        return Answer(asked, replies, applied =>
            QueryBatchParts.EncodeRecords(applied, [.. groups.Select(group => records[Array.IndexOf(asked, group)].Dequeue())])
        );
    }

    private async Task<ShardReply> ScanAsync(SystemCatalog catalog, ScanPage page)
    {
        SlotOwners owners = SlotOwners.Of(catalog);
        uint[] asked = owners.GroupsOf(home);
        (ShardReply? rejection, ShardReply[] replies) = await QueryAllAsync(asked, group =>
                QueryBatch.EncodeScan(page, owners.HashOf(group))
            )
            .ConfigureAwait(false);
        if (rejection is not null)
        {
            return rejection;
        }

        (List<QueryBatchParts.Scanned> Records, ReadOnlyMemory<byte> Next)[] pages =
        [
            .. replies.Select(reply => QueryBatchParts.ReadScanned(reply.Payload)),
        ];

        // The page ends where the first group has more records.
        ReadOnlyMemory<byte> next = pages
            .Select(answer => answer.Next)
            .Where(key => !key.IsEmpty)
            .Order(Comparer<ReadOnlyMemory<byte>>.Create(Compare))
            .FirstOrDefault();
        var records = new List<QueryBatchParts.Scanned>();
        long bytes = 0;
        foreach (
            QueryBatchParts.Scanned record in pages
                .SelectMany(answer => answer.Records)
                .Where(record => next.IsEmpty || Compare(record.Key, next) < 0)
                .Where(record => catalog.FirstGroupOf(SlotHash.SlotOf(record.Key.Span)) == home)
                .Order(Comparer<QueryBatchParts.Scanned>.Create(static (a, b) => Compare(a.Key, b.Key)))
        )
        {
            bytes += record.Bytes.Length;
            if (records.Count > 0 && (records.Count == page.Limit || bytes > catalog.Limits.MaxScanBytes))
            {
                next = record.Key;
                break;
            }

            records.Add(record);
        }

        return Answer(asked, replies, applied => QueryBatchParts.EncodePage(applied, records, next));
    }

    private async Task<(ShardReply? Rejection, ShardReply[] Replies)> QueryAllAsync(uint[] groups, Func<uint, byte[]> batch)
    {
        ShardReply[] replies = await Task.WhenAll(groups.Select(group => QueryAsync(group, batch(group)))).ConfigureAwait(false);
        ShardReply? rejection = Array.Find(replies, reply =>
            reply.Status != ShardStatus.Ok || QueryBatchParts.RefusalOf(reply.Payload) != RefusalReason.None
        );
        return (rejection, replies);
    }

    private Task<ShardReply> QueryAsync(uint group, ReadOnlyMemory<byte> payload) =>
        router.QueryAsync(
            group,
            new ShardRequest
            {
                Payload = payload,
                Consistency = request.Consistency,
                TimeoutMs = _deadline.TimeoutMs,
            },
            caller
        );

    /// <summary>The result names an entry of the home group, since the caller may begin a session with it.</summary>
    private ShardReply Answer(uint[] asked, ShardReply[] replies, Func<ulong, byte[]> encode)
    {
        ShardReply own = replies[Array.IndexOf(asked, home)];
        return new ShardReply
        {
            Status = ShardStatus.Ok,
            Leader = own.Leader,
            Payload = encode(QueryBatch.AppliedIndexOf(own.Payload)),
        };
    }

    private uint GroupOf(SystemCatalog catalog, ReadOnlyMemory<byte> key)
    {
        int slot = SlotHash.SlotOf(key.Span);
        return key.IsEmpty || catalog.FirstGroupOf(slot) != home ? home : catalog.GroupOf(slot)!.Value;
    }

    private static int Compare(ReadOnlyMemory<byte> a, ReadOnlyMemory<byte> b) => a.Span.SequenceCompareTo(b.Span);
}
