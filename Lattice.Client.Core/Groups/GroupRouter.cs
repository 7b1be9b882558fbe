using System.Collections.Concurrent;
using Lattice.Client.Core.Gateways;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Protocol.Changes;
using Lattice.Protocol.Threading;

namespace Lattice.Client.Core.Groups;

/// <summary>
/// Sends a call to a group through any working gateway. An attempt that times out is retried through another gateway. This is
/// safe for writes, because the group's session table deduplicates them.
/// </summary>
internal sealed class GroupRouter(Func<int, IGateway?, IGateway?> choose, LatticeClientOptions options)
{
    // The shard's own timeout is shorter, so that a group without a leader is distinguished from a hung node.
    private const double ShardShareOfAttempt = 0.8;

    /// <summary>How long a query waits for changes.</summary>
    public static readonly TimeSpan LongPoll = TimeSpan.FromSeconds(2);

    // Shorter than the cluster keeps an idle session. After that, a retry could apply a write twice.
    private static readonly TimeSpan LongestWrite = TimeSpan.FromMinutes(4);

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentDictionary<uint, int> _leaders = new();

    /// <summary>Called when a node does not know a group. After a restore of the cluster, the shard map may have fewer groups.</summary>
    public Action? OnUnknownGroup { get; init; }

    /// <summary>Retries a call until it has a final answer.</summary>
    /// <exception cref="LatticeException">The call was rejected, or had no answer in time.</exception>
    public async Task<ReadOnlyMemory<byte>> CallAsync(
        uint group,
        ReadOnlyMemory<byte> payload,
        ReadConsistency? consistency,
        TimeSpan within,
        CancellationToken cancellation
    )
    {
        within = consistency is null && within > LongestWrite ? LongestWrite : within;
        using CancellationTokenSource deadline = options.Runtime.Deadline(within > TimeSpan.Zero ? within : TimeSpan.Zero, cancellation);
        TimeSpan wait = consistency is not null && ChangeQuery.Waits(payload.Span) ? 1.5 * LongPoll : TimeSpan.Zero;
        var attempt = new Attempt(new AttemptTimeout(options.AttemptTimeout + wait, payload.Length, options.Runtime));
        try
        {
            ShardReply reply;
            for (TimeSpan pause = FirstPause; ; pause = 2 * pause < LongestPause ? 2 * pause : LongestPause)
            {
                attempt.Last = reply = await TryAsync(group, payload, consistency, attempt, deadline.Token).ConfigureAwait(false);
                if (!IsRetryable(reply.Status))
                {
                    break;
                }

                // The jitter keeps the clients of a failed leader from returning all at once.
                TimeSpan jittered = pause * (0.5 + (options.Runtime.NextJitter() / 2));
                await Task.Delay(jittered, options.Runtime.Time, options.Runtime.ForDelay(deadline.Token)).ConfigureAwait(false);
            }

            if (reply.Status != ShardStatus.Ok)
            {
                throw Failure(attempt, within, null);
            }

            return attempt.MayBeApplied && WriteBatch.IsSessionForgotten(reply.Payload)
                ? throw UnknownOutcome(
                    "The group has expired this client's session, and an earlier attempt of the write may have reached it.",
                    null
                )
                : reply.Payload;
        }
        catch (OperationCanceledException e) when (!cancellation.IsCancellationRequested)
        {
            throw Failure(attempt, within, e);
        }
    }

    private static bool IsRetryable(ShardStatus status) =>
        status
            is ShardStatus.Unavailable
                or ShardStatus.Overloaded
                or ShardStatus.OutcomeUnknown
                or ShardStatus.ShuttingDown
                or ShardStatus.NoSuchGroup;

    private async Task<ShardReply> TryAsync(
        uint group,
        ReadOnlyMemory<byte> payload,
        ReadConsistency? consistency,
        Attempt attempt,
        CancellationToken cancellation
    )
    {
        cancellation.ThrowIfCancellationRequested();
        bool write = consistency is null;
        var request = new ShardRequest
        {
            Payload = payload,
            Consistency = consistency ?? ReadConsistency.Linearizable,
            TimeoutMs = (int)(ShardShareOfAttempt * attempt.Time.Current.TotalMilliseconds),
        };

        if (choose(_leaders.GetValueOrDefault(group), attempt.FailedGateway) is not { } gateway)
        {
            return new ShardReply
            {
                Status = ShardStatus.Unavailable,
                Message =
                    $"No gateway is connected ({string.Join(", ", options.Gateways)}). Check that the nodes run and that "
                    + "the addresses are right.",
            };
        }

        // Until an answer says otherwise, the write may have been applied.
        bool earlier = attempt.MayBeApplied;
        attempt.MayBeApplied = write;

        // The gateway resets its node id when the connection ends.
        int node = gateway.Node;
        long sent = options.Runtime.NowMs;
        Task<ShardReply>? call = null;
        try
        {
            call = write ? gateway.WriteAsync(group, request) : gateway.QueryAsync(group, request);
            ShardReply reply = await attempt.Time.WaitAsync(call, gateway, cancellation).ConfigureAwait(false);
            gateway.Answered();
            attempt.MayBeApplied = earlier || reply.Status == ShardStatus.OutcomeUnknown;
            attempt.FailedGateway = null;
            if (reply.Status == ShardStatus.ShuttingDown)
            {
                gateway.OnShutdown();
                attempt.FailedGateway = gateway;
            }

            if (reply.Status == ShardStatus.OutcomeUnknown && 2 * (options.Runtime.NowMs - sent) > request.TimeoutMs)
            {
                // The node gave up waiting for a slow commit.
                attempt.Time.Extend();
            }

            if (reply.Status == ShardStatus.NoSuchGroup)
            {
                OnUnknownGroup?.Invoke();
            }

            if (reply.Leader != 0)
            {
                _leaders[group] = reply.Leader;
            }
            else if (reply.Status == ShardStatus.Unavailable)
            {
                // The node may be partitioned from the others, which have a leader. The cached leader may be this node itself.
                _leaders.TryRemove(group, out _);
                attempt.FailedGateway = gateway;
                gateway.OnNoLeader();
            }

            return reply;
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            TaskWaits.Observe(call);
            throw;
        }
        catch (LatticeException e) when (e is LatticeAccessException or LatticeQuotaException)
        {
            gateway.Answered();
            if (earlier)
            {
                throw UnknownOutcome(e.Message, e);
            }

            throw;
        }
        catch (Exception e)
        {
            // The attempt timed out or lost its connection. The outcome is unknown.
            TaskWaits.Observe(call);
            gateway.Failed();
            attempt.FailedGateway = gateway;
            _leaders.TryRemove(group, out _);
            return new ShardReply
            {
                Status = ShardStatus.OutcomeUnknown,
                Message = $"Node {node} did not answer ({e.Message.ReplaceLineEndings(" ")}).",
            };
        }
    }

    /// <param name="message">About the last attempt. If it says that nothing was done, that and its advice are left out.</param>
    /// <param name="inner">The cause.</param>
    /// <param name="more">Follows the message.</param>
    public static LatticeTimeoutException UnknownOutcome(string message, Exception? inner, string more = "")
    {
        int claim = message.IndexOf("nothing was done", StringComparison.OrdinalIgnoreCase);
        string cause = claim < 0 ? message : $"{message[..claim].TrimEnd(' ', ';', '.')}.";
        return new($"{cause}{more} The write may have been applied, or may still be. Read the record before you repeat the write.", inner);
    }

    private LatticeException Failure(Attempt attempt, TimeSpan within, Exception? inner)
    {
        ShardReply? last = attempt.Last;
        string after = inner is null
            ? ""
            : $" Timed out after {(within == LongestWrite ? within : options.RequestTimeout).TotalSeconds:0.#} s.";
        string message = last?.Message is { Length: > 0 } said ? said : "The request was not answered.";
        if (attempt.MayBeApplied)
        {
            // The last attempt's answer is not enough: an earlier attempt may have been applied.
            return UnknownOutcome(message, inner, after);
        }

        message += after;
        return last?.Status switch
        {
            ShardStatus.Overloaded => new LatticeOverloadedException(message),
            ShardStatus.DiskFull => new LatticeDiskFullException(message),
            ShardStatus.Malformed => new LatticeRequestException(RefusalReason.Malformed, message),
            ShardStatus.Unavailable or ShardStatus.NoSuchGroup or ShardStatus.ShuttingDown => new LatticeUnavailableException(
                message,
                inner
            ),
            _ => new LatticeTimeoutException(message, inner),
        };
    }

    private sealed class Attempt(AttemptTimeout time)
    {
        public AttemptTimeout Time { get; } = time;

        public IGateway? FailedGateway { get; set; }

        public ShardReply? Last { get; set; }

        /// <summary>Whether this is a write that an attempt may have applied.</summary>
        public bool MayBeApplied { get; set; }
    }
}
