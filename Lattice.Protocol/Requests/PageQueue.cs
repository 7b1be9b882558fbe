using Lattice.Protocol.Threading;

namespace Lattice.Grains.Requests;

/// <summary>
/// Limits how many large pages of scans are read at once, so that other requests pass them. The size of a page is unknown until it is read.
/// So a page that finds no free turn is first tried as a small one, and waits only if it is large. Thread-safe.
/// </summary>
/// <param name="bytesAtOnce">The pages that run have about this size together.</param>
/// <param name="time">The clock.</param>
internal sealed class PageQueue(int bytesAtOnce, TimeProvider time)
{
    // Half of the requests that a node runs for one connection.
    private const int MaxTurns = 32;
    private const int MinTurns = 2;
    private const int UsualPageBytes = 1 << 20;

    private readonly TurnQueue _turns = new(TurnsFor(bytesAtOnce, UsualPageBytes), time);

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

        if (!_turns.TryEnter())
        {
            ShardReply small = await read(PageQuery.AsSmall(page.Span)).ConfigureAwait(false);
            if (small.Status != ShardStatus.Ok || PageQuery.IsAnsweredBy(page.Span, small.Payload))
            {
                return small;
            }

            if (!await _turns.EnterAsync(longestWait, cancellation).ConfigureAwait(false))
            {
                return null;
            }
        }

        try
        {
            ShardReply reply = await read(page).ConfigureAwait(false);
            Measure(reply.Payload.Length);
            return reply;
        }
        finally
        {
            _turns.Leave();
        }
    }

    private static int TurnsFor(int bytesAtOnce, int pageBytes) => Math.Clamp(bytesAtOnce / pageBytes, MinTurns, MaxTurns);

    private void Measure(int bytes)
    {
        if (bytes > PageQuery.SmallBytes)
        {
            _meanBytes += (bytes - _meanBytes) / 8;
            _turns.Turns = TurnsFor(bytesAtOnce, _meanBytes);
        }
    }
}
