using Lattice.Protocol.Threading;

namespace Lattice.Node.Admission;

/// <summary>
/// Keeps the backlog of one token out of the queues that all tokens share. While another token is active, each may have only a small
/// amount of reads and of writes running in a group. Its further requests wait in a lane of their own. Thread-safe.
/// </summary>
internal sealed class TokenLanes(TurnQueue queue)
{
    // In requests. One full batch of a client, which is enough to share the cost of a commit.
    private const int Share = 256;
    private const int BytesPerRequest = 1 << 10;

    private static readonly TimeSpan ActiveFor = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(25);

    private readonly Lock _gate = new();

    // The token of the last request, and the time of the last request of any other one.
    private (string? Token, long At) _last;
    private long? _otherAt;

    public static ShardReply Overloaded { get; } =
        new() { Status = ShardStatus.Overloaded, Message = "The token has too many requests waiting on this node. Nothing was done." };

    /// <summary>Executes a batch when it is its turn.</summary>
    public ValueTask<ShardReply> RunAsync(
        string token,
        uint group,
        bool isWrite,
        int requests,
        ShardRequest batch,
        Func<ShardRequest, ValueTask<ShardReply>> execute
    )
    {
        NoteActive(token);
        return HasRivals(token) ? RunInLaneAsync(token, group, isWrite, requests, batch, execute) : execute(batch);
    }

    private async ValueTask<ShardReply> RunInLaneAsync(
        string token,
        uint group,
        bool isWrite,
        int requests,
        ShardRequest batch,
        Func<ShardRequest, ValueTask<ShardReply>> execute
    )
    {
        var lane = new Lane(isWrite ? $"writes of {token}" : $"reads of {token}", group, () => HasRivals(token) ? Share : long.MaxValue);
        int cost = Math.Max(1, requests + (batch.Payload.Length / BytesPerRequest));
        var timer = new QueuedRequest(batch, queue.Time);
        if (!await queue.EnterAsync(lane, cost, timer.WaitAtMost(LongestWait), CancellationToken.None).ConfigureAwait(false))
        {
            return Overloaded;
        }

        try
        {
            return await execute(timer.WithTimeLeft(batch.Payload)).ConfigureAwait(false);
        }
        finally
        {
            queue.Leave(lane, cost);
        }
    }

    private void NoteActive(string token)
    {
        lock (_gate)
        {
            _otherAt = _last.Token is null || _last.Token == token ? _otherAt : _last.At;
            _last = (token, queue.Time.GetTimestamp());
        }
    }

    private bool HasRivals(string token)
    {
        lock (_gate)
        {
            return _last.Token != token || (_otherAt is { } then && queue.Time.GetElapsedTime(then) < ActiveFor);
        }
    }
}
