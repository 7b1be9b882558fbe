using System.Diagnostics;
using Lattice.Etcd.Keys;

namespace Lattice.Etcd.Services;

internal sealed class WatchService(EtcdLayer layer)
{
    // Interval at which an idle stream checks its token and the leader.
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    public void AddTo(IMethodTable table) =>
        table.Streaming<WatchRequest, WatchResponse>(new("etcdserverpb.Watch/Watch", Role.Read, "watch"), WatchAsync);

    private static WatchResponse? Handle(WatchSession session, WatchRequest request)
    {
        if (request.ProgressRequest is not null)
        {
            session.RequestProgress();
        }

        return request.CreateRequest is { } create ? session.Create(create)
            : request.CancelRequest is { } cancel ? session.Cancel(cancel.WatchId)
            : null;
    }

    private async Task WatchAsync(IAsyncEnumerable<WatchRequest> requests, Send<WatchResponse> send, Call call)
    {
        using var session = new WatchSession(layer.Space, layer.Header);
        await using var reader = new RequestReader<WatchRequest>(requests, call.Cancellation);
        await using ITimer ticks = TimeProvider.System.CreateTimer(_ => session.Changed.Pulse(), null, Tick, Tick);
        await using CancellationTokenRegistration ending = call.Cancellation.Register(session.Changed.Pulse);
        for (long notifiedAt = Stopwatch.GetTimestamp(); ; )
        {
            Task changed = session.Changed.Next;
            call.Cancellation.ThrowIfCancellationRequested();
            call.Demand(Role.Read);
            if (call.RequiresLeader && layer.IsIsolated && !await layer.HasLeaderAsync(call.Cancellation))
            {
                throw Errors.NoLeader;
            }

            if (await reader.TakeAsync() is { Count: > 0 } batch)
            {
                // A new watcher begins after all acknowledged writes, and the answer to a progress request covers them.
                if (batch.Exists(request => request.CancelRequest is null))
                {
                    await layer.Barrier.PassAsync(call.Cancellation);
                }

                await send(batch.Select(request => Handle(session, request)).OfType<WatchResponse>());
            }

            bool notifies = Stopwatch.GetElapsedTime(notifiedAt) >= layer.Options.ProgressInterval && !layer.IsIsolated;
            notifiedAt = notifies ? Stopwatch.GetTimestamp() : notifiedAt;
            await send(session.Take(notifies));

            // The watchers continue after the client has closed its direction of the stream.
            await (reader.HasEnded ? changed : Task.WhenAny(changed, reader.Arrived));
        }
    }
}
