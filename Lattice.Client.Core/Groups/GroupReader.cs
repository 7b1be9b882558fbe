using System.Diagnostics;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Client.Core.Groups;

/// <summary>Reads from one group at one consistency. Gets are batched; each page of a scan is a call of its own.</summary>
internal sealed class GroupReader
{
    private readonly uint _group;
    private readonly ReadConsistency _consistency;
    private readonly GroupRouter _router;
    private readonly BatchQueue<Pending> _queue;
    private readonly Lazy<BatchQueue<Pending>> _urgent;
    private readonly PageLane _pages;
    private readonly LatticeClientOptions _options;

    private sealed class Pending(ReadOnlyMemory<byte> key, LatticeClientOptions options) : PendingRequest<LatticeRecord?>(options)
    {
        public ReadOnlyMemory<byte> Key { get; } = key;

        /// <summary>Whether its answer only means that the key is locked.</summary>
        public bool IsLocked { get; set; }
    }

    public GroupReader(uint group, ReadConsistency consistency, GroupRouter router, PageLane pages, LatticeClientOptions options)
    {
        _group = group;
        _consistency = consistency;
        _router = router;
        _options = options;
        _queue = new(options, SizeOf, SendAsync) { Drops = Pending.Drop };
        _urgent = new(() => new(options, SizeOf, SendAsync, yields: false));
        _pages = pages;

        static int SizeOf(Pending pending) => pending.Key.Length;
    }

    public async Task<LatticeRecord?> GetAsync(ReadOnlyMemory<byte> key, Topology? known, CancellationToken cancellation)
    {
        EncodingLimits.Check(key);
        var pending = new Pending(key, _options) { Cancellation = cancellation };
        await (pending.IsUrgent ? _urgent.Value : _queue).AddAsync(pending, cancellation).ConfigureAwait(false);
        LatticeRecord? record = await pending.WaitAsync().ConfigureAwait(false);
        return pending.IsLocked ? await GetLockedAsync(key, known, cancellation).ConfigureAwait(false) : record;
    }

    /// <summary>Returns whether the group answers a read in time.</summary>
    public async Task<bool> AnswersAsync(TimeSpan within)
    {
        try
        {
            await _router.CallAsync(_group, QueryBatch.EncodeGets([]), _consistency, within, CancellationToken.None).ConfigureAwait(false);
            await _options.Runtime.Yield();
            return true;
        }
        catch (LatticeException)
        {
            return false;
        }
    }

    /// <param name="page">The page.</param>
    /// <param name="slots">Hash of the slots that the group has to own; null: any.</param>
    /// <param name="cancellation">Cancels the request.</param>
    public Task<ScanResult> ScanAsync(ScanPage page, ulong? slots, CancellationToken cancellation) =>
        ScanAsync(page, slots, cancellation, cancellation);

    /// <param name="page">The page.</param>
    /// <param name="slots">Hash of the slots that the group has to own; null: any.</param>
    /// <param name="unwanted">Ends only the wait behind other large pages.</param>
    /// <param name="cancellation">Cancels the request.</param>
    public Task<ScanResult> ScanAsync(ScanPage page, ulong? slots, CancellationToken unwanted, CancellationToken cancellation) =>
        ClientTelemetry.IsEnabled
            ? ClientTelemetry.MeasureAsync("scan", _options.ClusterName, (Reader: this, page, slots, unwanted, cancellation), static call =>
                call.Reader.ReadPageAsync(call.page, call.slots, call.unwanted, call.cancellation)
            )
            : ReadPageAsync(page, slots, unwanted, cancellation);

    /// <summary>Whether a page would be rejected at once, because too many large ones wait.</summary>
    public bool Rejects(ScanPage page, ulong? slots) => _pages.Rejects(() => QueryBatch.EncodeScan(page, slots), LongestWaitForTurn);

    public static LatticeOverloadedException TooManyPages() =>
        new(
            "More large pages wait than the cluster serves in time. Nothing was done. "
                + "Repeat the request later, or read fewer or smaller pages at once."
        );

    private TimeSpan LongestWaitForTurn => _options.RequestTimeout / 2;

    /// <summary>As a page of its own, the key waits in the group ahead of new locks, and holds up no batch.</summary>
    private async Task<LatticeRecord?> GetLockedAsync(ReadOnlyMemory<byte> key, Topology? known, CancellationToken cancellation)
    {
        var page = new ScanPage(key, KeyRange.Key(key).To, Limit: 1, KeysOnly: false);
        return await ReadPageAsync(page, known?.SlotsOf(_group), cancellation, cancellation).ConfigureAwait(false) switch
        {
            { Records: [var found] } => found.Record,
            { Next.IsEmpty: true } => null,
            _ => throw new QueryRefusedException(RefusalReason.Busy, "The key is deleted and locked again and again."),
        };
    }

    private async Task<ScanResult> ReadPageAsync(ScanPage page, ulong? slots, CancellationToken unwanted, CancellationToken cancellation)
    {
        EncodingLimits.Check(page.From);
        EncodingLimits.Check(page.To);
        long beganMs = _options.Runtime.NowMs;
        ShardReply? reply = await _pages
            .ReadAsync(QueryBatch.EncodeScan(page, slots), CallGroupAsync, LongestWaitForTurn, unwanted)
            .ConfigureAwait(false);
        if (reply is null)
        {
            cancellation.ThrowIfCancellationRequested();
            throw TooManyPages();
        }

        return QueryBatch.DecodeScan(reply.Payload);

        async Task<ShardReply> CallGroupAsync(ReadOnlyMemory<byte> batch)
        {
            TimeSpan left = _options.RequestTimeout - TimeSpan.FromMilliseconds(_options.Runtime.NowMs - beganMs);
            ReadOnlyMemory<byte> answer = await _router.CallAsync(_group, batch, _consistency, left, cancellation).ConfigureAwait(false);

            // The caller's code must not run on the thread that reads answers.
            await _options.Runtime.Yield();
            return new ShardReply { Status = ShardStatus.Ok, Payload = answer };
        }
    }

    private async Task SendAsync(List<Pending> batch)
    {
        batch.RemoveAll(pending => pending.FailIfTimedOut());
        if (batch.Count == 0)
        {
            return;
        }

        try
        {
            await CallAsync(batch).ConfigureAwait(false);
        }
        catch (LatticeException e) when (e.Rejected is not null)
        {
            await SendAsync(Pending.FailRejected(batch, e)).ConfigureAwait(false);
        }
        catch (Exception e) when (e is QueryRefusedException or WireFormatException && batch.Count > 1)
        {
            // One key that is too long, one unreadable answer or too many bytes in total fail the whole batch. Halving isolates
            // the cause and answers the other requests.
            int half = batch.Count / 2;
            await SendAsync(batch[..half]).ConfigureAwait(false);
            await SendAsync(batch[half..]).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // Each caller gets the exception.
            foreach (Pending pending in batch)
            {
                pending.Fail(e);
            }
        }
    }

    private async Task CallAsync(List<Pending> batch)
    {
        using Activity? activity = ClientActivity.Call("lattice.read", _group, batch.Select(pending => pending.Caller));
        byte[] payload = QueryBatch.EncodeGets([.. batch.Select(pending => pending.Key)]);
        ReadOnlyMemory<byte> answer = await _router
            .CallAsync(_group, payload, _consistency, batch.Max(pending => pending.Left), CancellationToken.None)
            .ConfigureAwait(false);
        LatticeRecord?[] records = PartlyLockedGets.Decode(answer, out HashSet<uint>? locked);
        for (int i = 0; i < batch.Count; i++)
        {
            batch[i].IsLocked = locked?.Contains((uint)i) == true;
            batch[i].Answer(records[i]);
        }
    }
}
