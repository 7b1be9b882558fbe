using System.Collections.Concurrent;
using Lattice.Core.Commands;
using Lattice.Core.Replication;
using Lattice.Grains.Requests;

namespace Lattice.Node.Routing;

/// <summary>
/// Forwards writes to the leader of their group. Orleans takes many seconds to fail a call to a killed silo. Therefore Raft
/// decides when to abandon a forwarded call: as soon as the local replica knows another leader, or none. A write with a session
/// is then retried, which is safe. A write without a session is reported with an unknown outcome.
/// </summary>
/// <param name="node">Id of this node.</param>
/// <param name="local">The local replicas.</param>
/// <param name="forward">Calls the replica service of another node; returns null if the node is unreachable.</param>
/// <param name="time">Clock for the timeouts.</param>
internal sealed class LeaderForwarder(
    int node,
    ILocalShards local,
    Func<int, uint, ReadOnlyMemory<byte>, ValueTask<ShardReply>?> forward,
    TimeProvider time
)
{
    // Maximum number of writes per group that wait for a leader or its response.
    private const int MaxWaitingPerGroup = 16384;

    // Delay before a retry with the same leader after it reported that it does not lead, or was unreachable.
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private static readonly Task Never = new TaskCompletionSource().Task;

    private readonly ConcurrentDictionary<uint, Counter> _waiting = new();

    private sealed class Counter
    {
        public int Count;
    }

    // Runs outside of the calling grain's scheduler, which is single-threaded, because hundreds of writes can wait here.
    public async Task<ShardReply> WriteAsync(uint group, ReadOnlyMemory<byte> batch, TimeSpan timeout, TimeSpan commitTimeout = default)
    {
        Counter counter = _waiting.GetOrAdd(group, static _ => new Counter());
        if (Interlocked.Increment(ref counter.Count) > MaxWaitingPerGroup)
        {
            Interlocked.Decrement(ref counter.Count);
            return ShardReplies.From(group, Outcome.Failed(OutcomeKind.Overloaded));
        }

        try
        {
            return await UntilDeadlineAsync(group, batch, time.GetTimestamp(), timeout, commitTimeout).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref counter.Count);
        }
    }

    private async Task<ShardReply> UntilDeadlineAsync(
        uint group,
        ReadOnlyMemory<byte> batch,
        long began,
        TimeSpan timeout,
        TimeSpan commitTimeout
    )
    {
        // After an attempt with an unknown outcome, only a result is conclusive. A later "nothing was done" refers only to the
        // later attempt.
        bool mayBeDone = false;
        ShardReply? reply = null;
        for (; ; )
        {
            TimeSpan left = timeout - time.GetElapsedTime(began);
            int leader = local.LeaderOf(group);
            if (left <= TimeSpan.Zero)
            {
                return reply?.Status == ShardStatus.OutcomeUnknown ? reply
                    : mayBeDone ? ShardReplies.Unknown(group, leader)
                    : ShardReplies.Unavailable(group, leader);
            }

            Task change = local.LeaderChange(group, leader);
            TimeSpan wait = left > commitTimeout ? left : commitTimeout;
            reply = leader == 0 ? null : await AskAsync(leader, group, batch, change, wait).ConfigureAwait(false);
            local.Observe(group, leader, reply);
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

            await PauseAsync(change, leader, timeout - time.GetElapsedTime(began)).ConfigureAwait(false);
        }
    }

    /// <summary>Waits for a leader change. If the leader is known, waits only for the retry delay.</summary>
    private async Task PauseAsync(Task change, int leader, TimeSpan left)
    {
        if (change.IsCompleted || left <= TimeSpan.Zero)
        {
            return;
        }

        try
        {
            await change.WaitAsync(leader == 0 || Pause > left ? left : Pause, time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // The caller checks the leader and the timeout again.
            return;
        }
    }

    private async ValueTask<ShardReply?> AskAsync(int leader, uint group, ReadOnlyMemory<byte> batch, Task change, TimeSpan left)
    {
        Task<ShardReply> answer;
        if (leader == node)
        {
            // The local replica fails pending writes when it loses leadership. Only a stalled disk can delay its response.
            answer = local.WriteAsync(group, batch);
            change = Never;
        }
        else if (forward(leader, group, batch) is { } call)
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

        try
        {
            Task first = change == Never ? answer : Task.WhenAny(answer, change);
            await first.WaitAsync(left, time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return ShardReplies.Slow(group, leader, left);
        }

        return answer.IsCompletedSuccessfully ? answer.Result : ShardReplies.Unknown(group, local.LeaderOf(group));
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
