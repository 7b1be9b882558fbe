using Lattice.Grains.Requests;
using Lattice.Node.Telemetry;

namespace Lattice.Node.Admission;

/// <summary>Lets the large pages of all clients of this node take turns, and rejects those that would wait too long. Thread-safe.</summary>
internal sealed class PageAdmission(RequestMetrics metrics, TimeProvider time)
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(10);

    private static readonly ShardReply Overloaded = new()
    {
        Status = ShardStatus.Overloaded,
        Message =
            "More large pages wait on this node than it serves in time. Nothing was done. "
            + "Repeat the request later, or read fewer or smaller pages at once.",
    };

    private readonly PageQueue _queue = new(time);

    public async ValueTask<ShardReply> ReadAsync(
        ShardRequest page,
        Func<ShardRequest, ValueTask<ShardReply>> execute,
        CancellationToken callerLeft
    )
    {
        // The other half of the client's time is left for the page, so that the client does not send it again.
        long arrivedAt = time.GetTimestamp();
        var longestWait = TimeSpan.FromMilliseconds(Math.Min(page.TimeoutMs / 2, LongestWait.TotalMilliseconds));
        if (await _queue.ReadAsync(page.Payload, ExecuteAsync, longestWait, callerLeft).ConfigureAwait(false) is { } reply)
        {
            return reply;
        }

        metrics.CountOverloaded(isWrite: false);
        return Overloaded;

        Task<ShardReply> ExecuteAsync(ReadOnlyMemory<byte> batch)
        {
            var timed = new ShardRequest
            {
                Payload = batch,
                Consistency = page.Consistency,
                TimeoutMs = page.TimeoutMs - (int)time.GetElapsedTime(arrivedAt).TotalMilliseconds,
            };
            return execute(timed).AsTask();
        }
    }
}
