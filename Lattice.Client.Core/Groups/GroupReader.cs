using System.Diagnostics;
using Lattice.Grains;
using Lattice.Grains.Requests;

namespace Lattice.Client.Groups;

/// <summary>Reads from one group at one consistency. Gets are batched; each page of a scan is a call of its own.</summary>
internal sealed class GroupReader
{
    private readonly uint _group;
    private readonly ReadConsistency _consistency;
    private readonly GroupRouter _router;
    private readonly BatchQueue<Pending> _queue;
    private readonly Lazy<BatchQueue<Pending>> _urgent;

    private readonly LatticeClientOptions _options;

    private sealed class Pending(ReadOnlyMemory<byte> key, LatticeClientOptions options) : PendingRequest<LatticeRecord?>(options)
    {
        public ReadOnlyMemory<byte> Key { get; } = key;
    }

    public GroupReader(uint group, ReadConsistency consistency, GroupRouter router, LatticeClientOptions options)
    {
        _group = group;
        _consistency = consistency;
        _router = router;
        _options = options;
        _queue = NewQueue(yields: true);
        _urgent = new(() => NewQueue(yields: false));

        BatchQueue<Pending> NewQueue(bool yields) => new(options, pending => pending.Key.Length, SendAsync, yields);
    }

    public async Task<LatticeRecord?> GetAsync(ReadOnlyMemory<byte> key, CancellationToken cancellation)
    {
        EncodingLimits.Check(key);
        var pending = new Pending(key, _options);
        await (pending.IsUrgent ? _urgent.Value : _queue).AddAsync(pending, cancellation).ConfigureAwait(false);
        return await pending.WaitAsync(cancellation).ConfigureAwait(false);
    }

    /// <param name="page">The page.</param>
    /// <param name="slots">Hash of the slots that the group has to own; null: any.</param>
    /// <param name="cancellation">Cancels the request.</param>
    public Task<ScanResult> ScanAsync(ScanPage page, ulong? slots, CancellationToken cancellation) =>
        ClientTelemetry.IsEnabled
            ? ClientTelemetry.MeasureAsync("scan", _options.ClusterName, (Reader: this, page, slots, cancellation), static call =>
                call.Reader.ReadPageAsync(call.page, call.slots, call.cancellation)
            )
            : ReadPageAsync(page, slots, cancellation);

    private async Task<ScanResult> ReadPageAsync(ScanPage page, ulong? slots, CancellationToken cancellation)
    {
        EncodingLimits.Check(page.From);
        EncodingLimits.Check(page.To);
        ReadOnlyMemory<byte> answer = await _router
            .CallAsync(_group, QueryBatch.EncodeScan(page, slots), _consistency, _options.RequestTimeout, cancellation)
            .ConfigureAwait(false);

        // The caller's code must not run on the thread that reads answers.
        await _options.Runtime.Yield();
        return QueryBatch.DecodeScan(answer);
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
        LatticeRecord?[] records = QueryBatch.DecodeGets(
            await _router
                .CallAsync(_group, payload, _consistency, batch.Max(pending => pending.Left), CancellationToken.None)
                .ConfigureAwait(false)
        );
        for (int i = 0; i < batch.Count; i++)
        {
            batch[i].Answer(records[i]);
        }
    }
}
