using Lattice.Node.Telemetry;
using Lattice.Protocol.Threading;

namespace Lattice.Silo.HttpApi;

/// <summary>
/// Lets the lists that were large the last time take turns before they begin. Other lists wait in their client if they turn out to be
/// large, which costs far more: a rejection passes many frames, and the objects of a waiting scan grow old, so that they keep its records
/// in memory until a full garbage collection. Thread-safe.
/// </summary>
internal sealed class ListLane(RequestMetrics metrics, TurnQueue queue)
{
    private const int LargeBytes = 256 << 10;

    private static readonly Lane Lists = Lane.Of("lists", capacity: 6);
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(5);

    private static readonly ProblemException Overloaded = Problems.Overloaded(
        "More large lists wait than this node serves in time. Nothing was done. Repeat the request later, or use a lower limit."
    );

    private readonly LargeRequests _large = new();

    /// <param name="call">The request.</param>
    /// <param name="hash">Of its parameters, without the continuation.</param>
    /// <param name="read">Returns the JSON of the page.</param>
    public async Task ServeAsync(ApiCall call, ulong hash, Func<Task<byte[]>> read)
    {
        bool takesTurn = _large.Contains(hash);
        if (takesTurn && !await queue.EnterAsync(Lists, cost: 1, LongestWait, call.Aborted).ConfigureAwait(false))
        {
            metrics.CountOverloaded(isWrite: false);
            await ApiCall.SendAsync(call.Http, Overloaded.Report).ConfigureAwait(false);
            return;
        }

        Task<byte[]> reading = takesTurn ? await queue.UseTurnAsync(Lists, cost: 1, read).ConfigureAwait(false) : read();
        byte[] page = await reading.ConfigureAwait(false);
        _large.Note(hash, isLarge: page.Length >= LargeBytes);
        await call.ReplyAsync(page, ApiCall.Json).ConfigureAwait(false);
    }
}
