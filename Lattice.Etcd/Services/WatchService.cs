using System.Diagnostics;
using Grpc.Core;
using Lattice.Etcd.Keys;
using Lattice.Etcd.Mvcc;
using Lattice.Protocol.Requests;

namespace Lattice.Etcd.Services;

internal sealed class WatchService(EtcdLayer layer)
{
    // Interval at which an idle stream checks its token and the leader.
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(500);

    public void AddTo(IMethodTable table) =>
        table.Streaming<WatchRequest, WatchResponse>(new("etcdserverpb.Watch/Watch", LatticeRole.Read, "watch"), WatchAsync);

    /// <summary>Returns the reason of a cancellation as etcd words it; null if the caller may watch the range.</summary>
    private static string? Check(EtcdRange range, Call call, Principal caller) =>
        KeyChecks.Check("watch", range, caller.Readable) is { } action
            ? $"rpc error: code = {StatusCode.PermissionDenied} desc = {call.Gate!.Reject(call, caller, action).Status.Detail}"
            : null;

    private static List<WatchResponse> CancelForbidden(WatchSession session, Call call, Principal caller) =>
        [
            .. from watcher in session.Watchers.ToList()
            let reason = Check(watcher.Range, call, caller)
            where reason is not null
            select new WatchResponse(session.Cancel(watcher.Id)) { CancelReason = reason },
        ];

    private static WatchResponse? Handle(WatchSession session, WatchRequest request, Call call, Principal caller)
    {
        if (request.ProgressRequest is not null)
        {
            session.RequestProgress();
        }

        return request.CreateRequest is { } create ? session.Create(create, Check(WatchSession.RangeOf(create), call, caller))
            : request.CancelRequest is { } cancel ? session.Cancel(cancel.WatchId)
            : null;
    }

    private async Task WatchAsync(IAsyncEnumerable<WatchRequest> requests, Send<WatchResponse> send, Call call)
    {
        string owner = (await call.DemandAsync(LatticeRole.Read)).Name;
        using var session = new WatchSession(layer.Space, layer.Header) { Owner = owner.Length > 0 ? (owner, layer.WatcherShares) : null };
        await using var reader = new RequestReader<WatchRequest>(requests, call.Cancellation);
        await using ITimer ticks = TimeProvider.System.CreateTimer(_ => session.Changed.Pulse(), null, Tick, Tick);
        await using CancellationTokenRegistration ending = call.Cancellation.Register(session.Changed.Pulse);
        KeyRanges permitted = KeyRanges.All;
        for (long notifiedAt = Stopwatch.GetTimestamp(); ; )
        {
            Task changed = session.Changed.Next;
            call.Cancellation.ThrowIfCancellationRequested();
            if (call.RequiresLeader && layer.IsIsolated && !await layer.HasLeaderAsync(call.Cancellation))
            {
                throw Errors.NoLeader;
            }

            // A new watcher begins after all acknowledged writes, and the answer to a progress request covers them.
            List<WatchRequest> batch = await reader.TakeAsync();
            if (batch.Exists(request => request.CancelRequest is null))
            {
                await layer.Barrier.PassAsync(call.Cancellation);
            }

            Principal caller = await call.DemandAsync(LatticeRole.Read);
            if (caller.Readable != permitted)
            {
                permitted = caller.Readable;
                await send(CancelForbidden(session, call, caller));
            }

            if (batch.Count > 0)
            {
                await send(batch.Select(request => Handle(session, request, call, caller)).OfType<WatchResponse>());
            }

            bool notifies = Stopwatch.GetElapsedTime(notifiedAt) >= layer.Options.ProgressInterval && !layer.IsIsolated;
            notifiedAt = notifies ? Stopwatch.GetTimestamp() : notifiedAt;
            await send(session.Take(notifies));

            // The watchers continue after the client has closed its direction of the stream.
            await (reader.HasEnded ? changed : Task.WhenAny(changed, reader.Arrived));
        }
    }
}
