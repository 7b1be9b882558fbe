using System.Diagnostics;
using System.Runtime.CompilerServices;
using Lattice.Core.Catalog;
using Lattice.Core.Commands;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Core.Telemetry;
using Lattice.Grains.Requests;
using Lattice.Node.Telemetry;
using Lattice.Protocol.Changes;
using Lattice.Protocol.Threading;
using Microsoft.Extensions.Hosting;

namespace Lattice.Node.Routing;

/// <summary>
/// Routes client requests that arrive through shard grains or client connections: writes to the leader, reads to the local
/// replica, or to one of the group's nodes if there is none.
/// </summary>
internal sealed class ShardRouter(
    ReplicaHost host,
    LeaderRouter leaders,
    ReachedRevisions revisions,
    RequestMetrics metrics,
    TimeProvider time
) : IHostedService
{
    // Upper limit for the timeout that the caller requests.
    private static readonly TimeSpan LongestTimeout = TimeSpan.FromSeconds(25);

    // A write of this node waits this long for a leader, and longer for a slow commit.
    private static readonly TimeSpan InternalTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Lets this node move slots, which needs writes to other groups.</summary>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        host.WriteToLeader = WriteInternallyAsync;
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Sends a write of this node to the group's leader.</summary>
    private async Task<Outcome> WriteInternallyAsync(uint group, ReadOnlyMemory<byte> batch)
    {
        ShardReply reply = await leaders
            .WriteRepeatedlyAsync(group, batch, time, InternalTimeout, commitTimeout: LongestTimeout)
            .ConfigureAwait(false);
        return reply.Status switch
        {
            ShardStatus.Ok => new Outcome(OutcomeKind.Done, reply.Payload, reply.Leader),
            ShardStatus.Malformed => Outcome.Failed(OutcomeKind.Malformed, reply.Leader),
            ShardStatus.DiskFull => Outcome.Failed(OutcomeKind.DiskFull, reply.Leader),
            _ => Outcome.Failed(OutcomeKind.Unknown, reply.Leader),
        };
    }

    /// <summary>Executes a client's write batch on the group's leader.</summary>
    /// <param name="group">Group id.</param>
    /// <param name="request">The batch.</param>
    /// <param name="caller">Trace context of the caller; the default value for the current activity.</param>
    public ValueTask<ShardReply> WriteAsync(uint group, ShardRequest request, ActivityContext caller = default) =>
        WriteAsync(group, request, caller, isAdministrator: null);

    /// <inheritdoc cref="WriteAsync(uint, ShardRequest, ActivityContext)"/>
    public ValueTask<ShardReply> WriteAsync(uint group, ShardRequest request, ActivityContext caller, Func<bool>? isAdministrator)
    {
        if (group == SystemCatalog.Group || RequestCount.IsInternal(request.Payload.Span))
        {
            return Reject("Only the cluster's own nodes can write this. Nothing was done.");
        }

        if (ReservedRecords.Check(request.Payload, isAdministrator, out ulong revision) is { } rejection)
        {
            return Reject(rejection);
        }

        return revisions.IsKnownToBeReached(revision)
            ? WriteOwnAsync(group, request, caller)
            : WriteIfReachedAsync(revision, group, request, caller);

        static ValueTask<ShardReply> Reject(string message) =>
            ValueTask.FromResult(new ShardReply { Status = ShardStatus.Malformed, Message = message });
    }

    private async ValueTask<ShardReply> WriteIfReachedAsync(ulong revision, uint group, ShardRequest request, ActivityContext caller) =>
        await revisions.CheckAsync(revision).ConfigureAwait(false) ?? await WriteOwnAsync(group, request, caller).ConfigureAwait(false);

    /// <summary>Like <see cref="WriteOwnAsync"/>, also for the system group. It does not count as load.</summary>
    public Task<ShardReply> WriteToLeaderAsync(uint group, ShardRequest request) =>
        leaders.WriteAsync(group, request.Payload, TimerOf(request));

    /// <summary>Executes a write batch of this node, which may change reserved records.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<ShardReply> WriteOwnAsync(uint group, ShardRequest request, ActivityContext caller = default)
    {
        if (!Exists(group))
        {
            return ShardReplies.From(group, Outcome.Failed(OutcomeKind.NoSuchGroup));
        }

        using Activity? activity = Begin("lattice.shard.write", group, caller);
        RetryTimer retry = TimerOf(request);
        int requests = RequestCount.OfWrites(request.Payload.Span);
        metrics.WritesBegin(requests);
        ShardReply reply = await leaders.WriteAsync(group, TimeToLive.Limit(request.Payload), retry).ConfigureAwait(false);
        metrics.WritesEnd(group, requests, reply.Status, retry.Elapsed);
        End(activity, requests, reply);
        return reply;
    }

    /// <summary>Executes a query batch on the local replica, or on one of the group's nodes.</summary>
    /// <param name="group">Group id.</param>
    /// <param name="request">The batch.</param>
    /// <param name="caller">Trace context of the caller; the default value for the current activity.</param>
    /// <param name="isCounted">Whether the metrics and traces of clients' requests include it.</param>
    public async Task<ShardReply> QueryAsync(uint group, ShardRequest request, ActivityContext caller = default, bool isCounted = true)
    {
        if (group == SystemCatalog.Group)
        {
            return new ShardReply
            {
                Status = ShardStatus.Malformed,
                Message =
                    "Group 0 contains the cluster's own data, including access tokens and the audit trail, which only its nodes can read. "
                    + "Use 'lattice status' and 'lattice admin'.",
            };
        }

        if (!Exists(group))
        {
            return ShardReplies.From(group, await QueryUnknownAsync(group, request.Payload).ConfigureAwait(false));
        }

        // The wait of a watch is no latency.
        bool isMeasured = isCounted && !RequestCount.IsLongPoll(request.Payload.Span);
        using Activity? activity = isMeasured ? Begin("lattice.shard.read", group, caller) : null;
        RetryTimer retry = TimerOf(request);
        int requests = isMeasured ? RequestCount.OfQueries(request.Payload.Span) : 0;
        metrics.ReadsBegin(requests);
        bool isLinearizable = request.Consistency == ReadConsistency.Linearizable;
        ShardReply reply = await leaders.QueryAsync(group, request.Payload, isLinearizable, retry).ConfigureAwait(false)
            ?? ShardReplies.Unavailable(group, host.LeaderOf(group));
        if (isMeasured)
        {
            metrics.ReadsEnd(group, requests, reply.Status, retry.Elapsed);
        }

        End(activity, requests, reply);
        return reply;
    }

    /// <summary>Ends a watch of a group that a restore has removed. The linearizable read rules out that this node is behind.</summary>
    private async Task<Outcome> QueryUnknownAsync(uint group, ReadOnlyMemory<byte> batch)
    {
        if (ChangeQuery.Is(batch.Span) && ChangeQuery.TryDecode(batch) is { From: > 0 })
        {
            Outcome read = await host.QueryAsync(SystemCatalog.Group, QueryBatch.EncodeGets([]), linearizable: true).ConfigureAwait(false);
            if (read.Kind == OutcomeKind.Done && !Exists(group))
            {
                return new Outcome(OutcomeKind.Done, ChangePage.Expired.Encode(applied: 0), 0);
            }
        }

        return Outcome.Failed(OutcomeKind.NoSuchGroup);
    }

    /// <summary>
    /// Returns whether a group exists. Before this node knows the catalog, every valid id is accepted. The check bounds the state
    /// that the forwarder and the metrics keep per group id.
    /// </summary>
    private bool Exists(uint group) => group <= (host.Catalog.IsBootstrapped ? (uint)host.Catalog.Groups.Length : SystemCatalog.MaxGroups);

    private static Activity? Begin(string name, uint group, ActivityContext caller) =>
        LatticeActivity.Source.StartActivity(name, ActivityKind.Server, caller)?.SetTag("lattice.group", group);

    private static void End(Activity? activity, int requests, ShardReply reply) =>
        activity
            ?.SetTag("lattice.requests", requests)
            .SetTag("lattice.result", ResultNames.Of(reply.Status))
            .SetStatus(reply.Status == ShardStatus.Ok ? ActivityStatusCode.Ok : ActivityStatusCode.Error, reply.Message);

    private RetryTimer TimerOf(ShardRequest request) =>
        new(time, TimeSpan.FromMilliseconds(Math.Clamp(request.TimeoutMs, 1, LongestTimeout.TotalMilliseconds)));
}
