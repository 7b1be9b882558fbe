using System.Diagnostics;
using System.Runtime.CompilerServices;
using Lattice.Core.Catalog;
using Lattice.Core.Commands;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Core.Telemetry;
using Lattice.Grains.Requests;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Node.Telemetry;
using Lattice.Protocol.Changes;
using Microsoft.Extensions.Hosting;

namespace Lattice.Node.Routing;

/// <summary>
/// Routes client requests that arrive through shard grains or client connections: writes to the leader, reads to the local
/// replica, or to one of the group's nodes if there is none.
/// </summary>
internal sealed class ShardRouter : IHostedService
{
    // Upper limit for the timeout that the caller requests.
    private static readonly TimeSpan LongestTimeout = TimeSpan.FromSeconds(25);

    // A write of this node waits this long for a leader, and longer for a slow commit.
    private static readonly TimeSpan InternalTimeout = TimeSpan.FromSeconds(1);

    // Delay before a read is retried when the leader did not confirm the read index.
    private static readonly TimeSpan ReadPause = TimeSpan.FromMilliseconds(20);

    private readonly ReplicaHost _host;
    private readonly TimeProvider _time;
    private readonly HostShards _shards;
    private readonly PeerDirectory _peers;
    private readonly LeaderForwarder _forwarder;
    private readonly RequestMetrics _metrics;

    public ShardRouter(NodeInfo node, ReplicaHost host, HostShards shards, PeerDirectory peers, RequestMetrics metrics, TimeProvider time)
    {
        _host = host;
        _time = time;
        _shards = shards;
        _peers = peers;
        _metrics = metrics;
        _forwarder = new LeaderForwarder(node.Node, shards, (to, group, batch) => peers.Find(to)?.Write(group, batch), time);
    }

    /// <summary>Lets this node move slots, which needs writes to other groups.</summary>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        _host.WriteToLeader = WriteInternallyAsync;
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Sends a write of this node to the group's leader.</summary>
    private async Task<Outcome> WriteInternallyAsync(uint group, ReadOnlyMemory<byte> batch)
    {
        ShardReply reply = await _forwarder.WriteAsync(group, batch, InternalTimeout, commitTimeout: LongestTimeout).ConfigureAwait(false);
        return reply.Status == ShardStatus.Ok
            ? new Outcome(OutcomeKind.Done, reply.Payload, reply.Leader)
            : Outcome.Failed(reply.Status == ShardStatus.Malformed ? OutcomeKind.Malformed : OutcomeKind.Unknown, reply.Leader);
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
        string? rejection =
            group == SystemCatalog.Group || RequestCount.IsInternal(request.Payload.Span)
                ? "Only the cluster's own nodes can write this. Nothing was done."
                : ReservedRecords.Check(request.Payload, isAdministrator);
        return rejection is null
            ? WriteOwnAsync(group, request, caller)
            : ValueTask.FromResult(new ShardReply { Status = ShardStatus.Malformed, Message = rejection });
    }

    /// <summary>Executes a write batch of this node, which may change reserved records.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<ShardReply> WriteOwnAsync(uint group, ShardRequest request, ActivityContext caller = default)
    {
        if (!Exists(group))
        {
            return ShardReplies.From(group, Outcome.Failed(OutcomeKind.NoSuchGroup));
        }

        using Activity? activity = Begin("lattice.shard.write", group, caller);
        long began = _time.GetTimestamp();
        int requests = RequestCount.OfWrites(request.Payload.Span);
        _metrics.WritesBegin(requests);
        ShardReply reply = await _forwarder.WriteAsync(group, TimeToLive.Limit(request.Payload), Timeout(request)).ConfigureAwait(false);
        _metrics.WritesEnd(group, requests, reply.Status, _time.GetElapsedTime(began));
        End(activity, requests, reply);
        return reply;
    }

    /// <summary>Executes a query batch on the local replica, or on one of the group's nodes.</summary>
    /// <param name="group">Group id.</param>
    /// <param name="request">The batch.</param>
    /// <param name="caller">Trace context of the caller; the default value for the current activity.</param>
    public async Task<ShardReply> QueryAsync(uint group, ShardRequest request, ActivityContext caller = default)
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
        bool isMeasured = !RequestCount.IsLongPoll(request.Payload.Span);
        using Activity? activity = isMeasured ? Begin("lattice.shard.read", group, caller) : null;
        long began = _time.GetTimestamp();
        TimeSpan timeout = Timeout(request);
        int requests = isMeasured ? RequestCount.OfQueries(request.Payload.Span) : 0;
        _metrics.ReadsBegin(requests);
        bool isLinearizable = request.Consistency == ReadConsistency.Linearizable;
        for (TimeSpan left = timeout; ; )
        {
            // No reply: another attempt may succeed.
            int leader = _shards.LeaderOf(group);
            ShardReply? reply = _host.Placement.IsLocal(group)
                ? ReplyTo(group, await _host.QueryAsync(group, request.Payload, isLinearizable).ConfigureAwait(false))
                : await QueryRemoteAsync(leader, group, request.Payload, isLinearizable, left).ConfigureAwait(false);
            left = timeout - _time.GetElapsedTime(began);
            if (reply is not null || left <= TimeSpan.Zero)
            {
                reply ??= ShardReplies.Unavailable(group, _host.LeaderOf(group));
                if (isMeasured)
                {
                    _metrics.ReadsEnd(group, requests, reply.Status, _time.GetElapsedTime(began));
                }

                End(activity, requests, reply);
                return reply;
            }

            await Task.WhenAny(_shards.LeaderChange(group, leader), Task.Delay(leader == 0 ? left : ReadPause, _time))
                .ConfigureAwait(false);
        }
    }

    /// <summary>Ends a watch of a group that a restore has removed. The linearizable read rules out that this node is behind.</summary>
    private async Task<Outcome> QueryUnknownAsync(uint group, ReadOnlyMemory<byte> batch)
    {
        if (ChangeQuery.Is(batch.Span) && ChangeQuery.TryDecode(batch) is { From: > 0 })
        {
            Outcome read = await _host.QueryAsync(SystemCatalog.Group, QueryBatch.EncodeGets([]), linearizable: true).ConfigureAwait(false);
            if (read.Kind == OutcomeKind.Done && !Exists(group))
            {
                return new Outcome(OutcomeKind.Done, ChangePage.Expired.Encode(applied: 0), 0);
            }
        }

        return Outcome.Failed(OutcomeKind.NoSuchGroup);
    }

    // The replica of a new group exists shortly after the catalog names it.
    private ShardReply? ReplyTo(uint group, Outcome outcome) =>
        outcome.Kind == OutcomeKind.NotLeader || (outcome.Kind == OutcomeKind.NoSuchGroup && _host.Catalog.IsBootstrapped)
            ? null
            : ShardReplies.From(group, outcome);

    private async Task<ShardReply?> QueryRemoteAsync(int node, uint group, ReadOnlyMemory<byte> batch, bool isLinearizable, TimeSpan left)
    {
        ShardReply? reply = null;
        if (_peers.Find(node) is { } service)
        {
            Task failure = _shards.LeaderChange(group, node);
            Task<ShardReply> call = service.Query(group, batch, isLinearizable).AsTask();
            UnansweredCall.Abandon(call);
            Task first = Task.WhenAny(call, failure);
            await first.WaitAsync(left, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            reply = call.IsCompletedSuccessfully ? await call.ConfigureAwait(false) : null;
        }

        _shards.Observe(group, node, reply);
        return reply?.Status is ShardStatus.Unavailable or ShardStatus.NoSuchGroup or ShardStatus.ShuttingDown ? null : reply;
    }

    /// <summary>
    /// Returns whether a group exists. Before this node knows the catalog, every valid id is accepted. The check bounds the state
    /// that the forwarder and the metrics keep per group id.
    /// </summary>
    private bool Exists(uint group) =>
        group <= (_host.Catalog.IsBootstrapped ? (uint)_host.Catalog.Groups.Length : SystemCatalog.MaxGroups);

    private static Activity? Begin(string name, uint group, ActivityContext caller) =>
        LatticeActivity.Source.StartActivity(name, ActivityKind.Server, caller)?.SetTag("lattice.group", group);

    private static void End(Activity? activity, int requests, ShardReply reply) =>
        activity
            ?.SetTag("lattice.requests", requests)
            .SetTag("lattice.result", ResultNames.Of(reply.Status))
            .SetStatus(reply.Status == ShardStatus.Ok ? ActivityStatusCode.Ok : ActivityStatusCode.Error, reply.Message);

    private static TimeSpan Timeout(ShardRequest request)
    {
        var asked = TimeSpan.FromMilliseconds(Math.Max(1, request.TimeoutMs));
        return asked < LongestTimeout ? asked : LongestTimeout;
    }
}
