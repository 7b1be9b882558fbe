using System.IO.Hashing;
using Lattice.Grains;
using Lattice.Protocol.Threading;

namespace Lattice.Protocol.Requests;

/// <summary>
/// Limits how many large pages of scans are read at once, so that other requests pass them. The size of a page is unknown until it is read.
/// So a page that finds no free turn is first tried as a small one, and waits only if it is large. Thread-safe.
/// </summary>
internal sealed class PageLane(TurnQueue queue)
{
    // A small read waits behind the pages that run, in its replica and on its connection.
    private const int BytesAtOnce = 8 << 20;

    // Half of the requests that a node runs for one connection.
    private const int MaxTurns = 32;
    private const int MinTurns = 2;
    private const int UsualPageBytes = 1 << 20;

    private static readonly Lane Pages = Lane.Of("pages", BytesAtOnce);

    // Many callers often read the same page, and its tries would cost too much.
    private readonly LargeRequests _large = new();

    // A moving average. A lost update does no harm.
    private int _meanBytes = UsualPageBytes;

    /// <summary>Returns the reply to a page; null if it has not got its turn in time, or its caller has left.</summary>
    /// <param name="page">A batch for which <see cref="PageQuery.Is"/> holds.</param>
    /// <param name="read">Executes such a batch.</param>
    /// <param name="longestWait">For a turn.</param>
    /// <param name="cancellation">Ends that wait.</param>
    public async Task<ShardReply?> ReadAsync(
        ReadOnlyMemory<byte> page,
        Func<ReadOnlyMemory<byte>, Task<ShardReply>> read,
        TimeSpan longestWait,
        CancellationToken cancellation
    )
    {
        if (PageQuery.IsSmall(page.Span))
        {
            return await read(page).ConfigureAwait(false);
        }

        ulong hash = XxHash3.HashToUInt64(page.Span);
        int cost = Math.Clamp(_meanBytes, BytesAtOnce / MaxTurns, BytesAtOnce / MinTurns);
        if (!queue.TryEnter(Pages, cost))
        {
            if (!_large.Contains(hash) && await TryAsSmallAsync(page, hash, read).ConfigureAwait(false) is { } small)
            {
                return small;
            }

            // With a margin, because a scan whose last page waits too long has read the others in vain.
            if (
                queue.TakesLongerThan(Pages, longestWait / 2)
                || !await queue.EnterAsync(Pages, cost, longestWait, cancellation).ConfigureAwait(false)
            )
            {
                return null;
            }
        }

        // A page without an answer no longer counts as large, so those of an unavailable group do not fill the queue.
        Task<ShardReply> reading = await queue.UseTurnAsync(Pages, cost, () => read(page)).ConfigureAwait(false);
        Measure(hash, reading.IsCompletedSuccessfully ? (await reading.ConfigureAwait(false)).Payload.Length : 0);
        return await reading.ConfigureAwait(false);
    }

    /// <summary>Whether <see cref="ReadAsync"/> would reject a page at once. The page is encoded only if the queue is long.</summary>
    public bool Rejects(Func<ReadOnlyMemory<byte>> page, TimeSpan longestWait) =>
        queue.TakesLongerThan(Pages, longestWait / 2) && _large.Contains(XxHash3.HashToUInt64(page().Span));

    /// <summary>Returns null if the page is large.</summary>
    private async Task<ShardReply?> TryAsSmallAsync(
        ReadOnlyMemory<byte> page,
        ulong hash,
        Func<ReadOnlyMemory<byte>, Task<ShardReply>> read
    )
    {
        ShardReply small = await read(PageQuery.AsSmall(page.Span)).ConfigureAwait(false);
        if (small.Status != ShardStatus.Ok || PageQuery.IsAnsweredBy(page.Span, small.Payload))
        {
            return small;
        }

        _large.Note(hash, isLarge: true);
        return null;
    }

    private void Measure(ulong hash, int bytes)
    {
        _large.Note(hash, isLarge: bytes > PageQuery.SmallBytes);
        if (bytes > PageQuery.SmallBytes)
        {
            _meanBytes += (bytes - _meanBytes) / 8;
        }
    }
}
