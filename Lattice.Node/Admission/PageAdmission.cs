using Lattice.Node.Telemetry;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Admission;

/// <summary>Lets the large pages of all clients of this node take turns, and rejects those that would wait too long. Thread-safe.</summary>
internal sealed class PageAdmission(RequestMetrics metrics, TurnQueue queue)
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(10);

    private static readonly ShardReply Overloaded = new()
    {
        Status = ShardStatus.Overloaded,
        Message =
            "More large pages wait on this node than it serves in time. Nothing was done. "
            + "Repeat the request later, or read fewer or smaller pages at once.",
    };

    private readonly PageLane _pages = new(queue);

    public async ValueTask<ShardReply> ReadAsync(
        ShardRequest page,
        Func<ShardRequest, ValueTask<ShardReply>> execute,
        CancellationToken callerLeft
    )
    {
        var queued = new QueuedRequest(page, queue.Time);
        if (
            await _pages.ReadAsync(page.Payload, ExecuteAsync, queued.WaitAtMost(LongestWait), callerLeft).ConfigureAwait(false) is
            { } reply
        )
        {
            return reply;
        }

        metrics.CountOverloaded(isWrite: false);
        return Overloaded;

        Task<ShardReply> ExecuteAsync(ReadOnlyMemory<byte> batch) => execute(queued.WithTimeLeft(batch)).AsTask();
    }
}
