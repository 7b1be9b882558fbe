using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.GrainData;
using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Node.Routing;

namespace Lattice.Silo.Page;

/// <summary>Reads records for the data tab, on the same path as a client's linearizable reads.</summary>
internal sealed class DataBrowser(ReplicaHost host, IOwnRequests requests, TimeProvider time) : IDataBrowser
{
    private const int PageRecords = IDataBrowser.PageRecords;
    private const int ConcurrentGroups = 16;
    private const int TimeoutMs = 2000;

    private static readonly Comparer<ReadOnlyMemory<byte>> KeyOrder = Comparer<ReadOnlyMemory<byte>>.Create(
        (a, b) => a.Span.SequenceCompareTo(b.Span)
    );

    private SystemCatalog Catalog =>
        host.Catalog is { IsBootstrapped: true } catalog ? catalog : throw new LatticeUnavailableException("The cluster is starting.");

    public async Task<DataReport> GetAsync(byte[] key)
    {
        if (await ReadAsync(key).ConfigureAwait(false) is not { } record)
        {
            return new DataReport([], null);
        }

        ReadOnlyMemory<byte>? decoded = await TryDecodeAsync(key, record).ConfigureAwait(false);
        return new DataReport(
            [Describe(key, record).WithValue((decoded ?? record.Value).Span) with { IsDecoded = decoded is null ? null : true }],
            null
        );
    }

    public async Task<DataReport> ListAsync(byte[] prefix, byte[] from, CancellationToken cancellation)
    {
        var range = KeyRange.Prefix(prefix);
        var wanted = new ScanPage(range.Contains(from) ? from : prefix, range.To, PageRecords + 1, KeysOnly: true);
        var records = new List<ScannedRecord>();
        var unread = new List<ReadOnlyMemory<byte>>();
        SystemCatalog catalog = Catalog;
        foreach (uint[] groups in catalog.Map.Select(slots => slots.Group).Distinct().Chunk(ConcurrentGroups))
        {
            cancellation.ThrowIfCancellationRequested();
            foreach (ScanResult page in await Task.WhenAll(groups.Select(g => ScanAsync(catalog, g, wanted))).ConfigureAwait(false))
            {
                records = [.. records.Concat(page.Records).OrderBy(found => found.Key, KeyOrder).Take(PageRecords + 1)];
                unread.Add(page.Next);
            }
        }

        // The page ends at the first key that any group has not delivered.
        unread.AddRange(records.Skip(PageRecords).Select(found => found.Key));
        var shown = new KeyRange(default, unread.Where(key => !key.IsEmpty).Order(KeyOrder).FirstOrDefault());
        return new DataReport(
            [.. records.Where(found => shown.Contains(found.Key.Span)).Select(found => Describe(found.Key, found.Record))],
            shown.To.IsEmpty ? null : Hex(shown.To)
        );
    }

    private static string Hex(ReadOnlyMemory<byte> bytes) => Convert.ToHexStringLower(bytes.Span);

    private async Task<LatticeRecord?> ReadAsync(byte[] key) =>
        QueryBatch.DecodeGets(
            await QueryAsync(Catalog.GroupOf(SlotHash.SlotOf(key))!.Value, QueryBatch.EncodeGets([key])).ConfigureAwait(false)
        )[0];

    /// <summary>Expands and joins a state or the events of a journal. The page shows a beginning that lies in the record itself.</summary>
    private async Task<ReadOnlyMemory<byte>?> TryDecodeAsync(byte[] key, LatticeRecord record)
    {
        bool isEncoded = StateValue.IsCompressed(record.Value) || StateValue.PartsOf(record.Value) > 0;
        if (!isEncoded || GrainRecord.Of(key) is null)
        {
            return null;
        }

        var parts = new StateParts(RecordKey.Prefix(ProviderRecords.ServiceOfData(key)!, Folders.StateParts));
        LatticeRecord?[] further = await Task.WhenAll(parts.FurtherKeysOf(key, record).Select(ReadAsync)).ConfigureAwait(false);
        try
        {
            return StateParts.TryJoin(record, further);
        }
        catch (Exception e) when (StateParts.IsUnreadable(e))
        {
            return null;
        }
    }

    private DataRecord Describe(ReadOnlyMemory<byte> key, LatticeRecord record) =>
        new(Hex(key), $"{record.Revision}", record.ExpiresAt is { } end ? Math.Max(0, (end - time.GetUtcNow()).TotalSeconds) : null);

    // A group also ends a page at its reserved keys, and among deleted rows. Further pages show whether any record follows.
    private async Task<ScanResult> ScanAsync(SystemCatalog catalog, uint group, ScanPage page)
    {
        long began = time.GetTimestamp();
        ScanResult found = await ReadPageAsync(page).ConfigureAwait(false);
        while (!found.Next.IsEmpty && found.Records.Count <= PageRecords && time.GetElapsedTime(began).TotalMilliseconds < TimeoutMs)
        {
            ScanResult further = await ReadPageAsync(page with { From = found.Next }).ConfigureAwait(false);
            found = further with { Records = [.. found.Records, .. further.Records] };
        }

        return found;

        async Task<ScanResult> ReadPageAsync(ScanPage part) =>
            QueryBatch.DecodeScan(await QueryAsync(group, SlotOwners.Of(catalog).EncodeScan(group, part)).ConfigureAwait(false));
    }

    private async Task<ReadOnlyMemory<byte>> QueryAsync(uint group, byte[] query)
    {
        var request = new ShardRequest
        {
            Payload = query,
            Consistency = ReadConsistency.Linearizable,
            TimeoutMs = TimeoutMs,
        };
        ShardReply reply = await requests.QueryAsync(group, request).ConfigureAwait(false);
        return reply.Status == ShardStatus.Ok
            ? reply.Payload
            : throw new LatticeUnavailableException($"Group {group} cannot be read. {reply.Message}");
    }
}
