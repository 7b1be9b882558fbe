using System.Collections.Concurrent;
using Lattice.Core.Commands;
using Lattice.Core.Replication;
using Lattice.Grains.Requests;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Routing;

/// <summary>
/// Finds the leader of a group for a request. Orleans takes many seconds to fail a call to a killed silo. Therefore Raft
/// decides when to abandon a forwarded call: as soon as the local replica knows another leader, or none. A write with a session
/// is then retried, which is safe. A write without a session is reported with an unknown outcome.
/// </summary>
internal sealed class LeaderRouter(int node, IGroupRoutes routes)
{
    // Maximum number of writes per group that wait for a leader or its response.
    private const int MaxWaitingPerGroup = 16384;

    private static readonly Task Never = new TaskCompletionSource().Task;

    private readonly ConcurrentDictionary<uint, Counter> _waiting = new();

    private sealed class Counter
    {
        public int Count;
    }

    // Runs outside of the calling grain's scheduler, which is single-threaded, because hundreds of writes can wait here.
    public async Task<ShardReply> WriteAsync(uint group, ReadOnlyMemory<byte> batch, RetryTimer retry, TimeSpan commitTimeout = default)
    {
        Counter counter = _waiting.GetOrAdd(group, static _ => new Counter());
        if (Interlocked.Increment(ref counter.Count) > MaxWaitingPerGroup)
        {
            Interlocked.Decrement(ref counter.Count);
            return ShardReplies.From(group, Outcome.Failed(OutcomeKind.Overloaded));
        }

        try
        {
            return await UntilDeadlineAsync(group, batch, retry, commitTimeout).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref counter.Count);
        }
    }

    /// <summary>
    /// Writes a batch that may be executed several times, and sends it again while another node does not answer: Orleans takes many seconds
    /// to notice a lost message. The first answer counts, so a slow commit is no obstacle.
    /// </summary>
    /// <param name="patience">The wait for a leader, and before the first repetition. It doubles with each.</param>
    public async Task<ShardReply> WriteRepeatedlyAsync(
        uint group,
        ReadOnlyMemory<byte> batch,
        TimeProvider time,
        TimeSpan patience,
        TimeSpan commitTimeout
    )
    {
        Task<ShardReply> first = SendAsync();
        for (TimeSpan wait = patience; !await first.WaitAtMostAsync(wait, time).ConfigureAwait(false) && !first.IsCompleted; wait *= 2)
        {
            first = routes.LeaderOf(group) == node ? first : Task.WhenAny(first, SendAsync()).Unwrap();
        }

        return await first.ConfigureAwait(false);

        Task<ShardReply> SendAsync() => WriteAsync(group, batch, new RetryTimer(time, patience), commitTimeout);
    }

    /// <summary>Returns null if no replica could answer in time.</summary>
    public async Task<ShardReply?> QueryAsync(uint group, ReadOnlyMemory<byte> batch, bool isLinearizable, RetryTimer retry)
    {
        while (true)
        {
            int leader = routes.LeaderOf(group);
            ShardReply? reply = await routes.QueryAsync(leader, group, batch, isLinearizable, retry).ConfigureAwait(false);
            if (reply is not null || retry.IsOver)
            {
                return reply;
            }

            await PauseAsync(routes.LeaderChange(group, leader), leader, retry).ConfigureAwait(false);
        }
    }

    private async Task<ShardReply> UntilDeadlineAsync(uint group, ReadOnlyMemory<byte> batch, RetryTimer retry, TimeSpan commitTimeout)
    {
        // After an attempt with an unknown outcome, only a result is conclusive. A later "nothing was done" refers only to the
        // later attempt.
        bool mayBeDone = false;
        ShardReply? reply = null;
        for (; ; )
        {
            TimeSpan left = retry.Left;
            int leader = routes.LeaderOf(group);
            if (left <= TimeSpan.Zero)
            {
                return reply?.Status == ShardStatus.OutcomeUnknown ? reply
                    : mayBeDone ? ShardReplies.Unknown(group, leader)
                    : ShardReplies.Unavailable(group, leader);
            }

            Task change = routes.LeaderChange(group, leader);
            TimeSpan wait = left > commitTimeout ? left : commitTimeout;
            reply = leader == 0 ? null : await AskAsync(leader, group, batch, change, retry, wait).ConfigureAwait(false);
            routes.Observe(group, leader, reply);
            switch (reply?.Status)
            {
                case ShardStatus.OutcomeUnknown when RetrySafety.IsSafe(batch.Span):
                    mayBeDone = true;
                    break;
                case null or ShardStatus.Unavailable or ShardStatus.NoSuchGroup:
                case ShardStatus.ShuttingDown when leader != node:
                    break;
                case ShardStatus.Ok when mayBeDone && WriteBatch.IsSessionForgotten(reply.Payload):
                    // This attempt had no effect, but the effect of an earlier one was discarded with the session.
                    return ShardReplies.Unknown(group, leader);
                case ShardStatus.Ok or ShardStatus.OutcomeUnknown:
                    return reply;
                default:
                    return mayBeDone ? ShardReplies.Unknown(group, leader) : reply;
            }

            await PauseAsync(change, leader, retry).ConfigureAwait(false);
        }
    }

    /// <summary>Waits for a leader change. A known leader is soon asked again.</summary>
    private static ValueTask<bool> PauseAsync(Task change, int leader, RetryTimer retry) =>
        leader == 0 ? retry.WaitAsync(change) : retry.NextAsync(change);

    private async ValueTask<ShardReply?> AskAsync(
        int leader,
        uint group,
        ReadOnlyMemory<byte> batch,
        Task change,
        RetryTimer retry,
        TimeSpan left
    )
    {
        Task<ShardReply> answer;
        if (leader == node)
        {
            // The local replica fails pending writes when it loses leadership. Only a stalled disk can delay its response.
            answer = routes.WriteAsync(group, batch);
            change = Never;
        }
        else if (routes.Forward(leader, group, batch) is { } call)
        {
            if (call.IsCompletedSuccessfully)
            {
                return call.Result;
            }

            answer = AnswerAsync(call, group, leader);
        }
        else
        {
            return null;
        }

        Task first = change == Never ? answer : Task.WhenAny(answer, change);
        if (!await retry.WaitAsync(first, left).ConfigureAwait(false))
        {
            return ShardReplies.Slow(group, leader, left);
        }

        return answer.IsCompletedSuccessfully ? answer.Result : ShardReplies.Unknown(group, routes.LeaderOf(group));
    }

    private static async Task<ShardReply> AnswerAsync(ValueTask<ShardReply> call, uint group, int leader)
    {
        try
        {
            return await call.ConfigureAwait(false);
        }
        catch (Exception)
        {
            // Orleans failed the call. Whether the leader received it is unknown.
            return ShardReplies.Unknown(group, leader);
        }
    }
}
