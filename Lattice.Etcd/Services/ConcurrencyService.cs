using System.Text;
using Lattice.Etcd.Keys;
using Lattice.Etcd.Mvcc;
using static Lattice.Etcd.Protos.RangeRequest.Types;

namespace Lattice.Etcd.Services;

/// <summary>
/// Locks and elections. Each contender creates the key NAME/LEASE, and the oldest key wins. Clients that implement this recipe themselves,
/// as etcdctl does, contend for the same locks.
/// </summary>
internal sealed class ConcurrencyService(EtcdLayer layer, KvService kv)
{
    private const string Election = "v3electionpb.Election/";
    private const long DefaultLeaseSeconds = 60;

    public void AddTo(IMethodTable table)
    {
        table.Unary<LockRequest, LockResponse>(new("v3lockpb.Lock/Lock", LatticeRole.Write, "lock/lock"), LockAsync);
        table.Unary<UnlockRequest, EmptyResponse>(new("v3lockpb.Lock/Unlock", LatticeRole.Write, "lock/unlock"), UnlockAsync);
        table.Unary<CampaignRequest, CampaignResponse>(new($"{Election}Campaign", LatticeRole.Write, "election/campaign"), CampaignAsync);
        table.Unary<ProclaimRequest, EmptyResponse>(new($"{Election}Proclaim", LatticeRole.Write, "election/proclaim"), ProclaimAsync);
        table.Unary<LeaderRequest, LeaderResponse>(new($"{Election}Leader", LatticeRole.Read, "election/leader"), LeaderAsync);
        table.Streaming<LeaderRequest, LeaderResponse>(new($"{Election}Observe", LatticeRole.Read, "election/observe"), ObserveAsync);
        table.Unary<ResignRequest, EmptyResponse>(new($"{Election}Resign", LatticeRole.Write, "election/resign"), (r, call) =>
            ResignAsync(r.Leader, call)
        );
    }

    private static ByteString Join(ByteString name, string suffix) =>
        ByteString.CopyFrom([.. name.Span, .. Encoding.ASCII.GetBytes(suffix)]);

    // '0' is the character after '/'.
    private static RangeRequest Contenders(ByteString name, SortOrder order, long limit) =>
        new()
        {
            Key = Join(name, "/"),
            RangeEnd = Join(name, "0"),
            SortTarget = SortTarget.Create,
            SortOrder = order,
            Limit = limit,
        };

    private static TxnRequest IfCreatedAt(ByteString key, long revision, RequestOp then) =>
        new()
        {
            Compare =
            {
                new Compare
                {
                    Key = key,
                    Target = Compare.Types.CompareTarget.Create,
                    CreateRevision = revision,
                },
            },
            Success = { then },
        };

    private static ValueTask<Principal> DemandAsync(ByteString name, LatticeRole role, Call call)
    {
        var contenders = new EtcdRange(Join(name, "/"), Join(name, "0"));
        return call.DemandAsync(role, (readable, writable) =>
            KeyChecks.Check("read", contenders, readable)
            ?? (role == LatticeRole.Write ? KeyChecks.Check("write", contenders, writable) : null)
        );
    }

    /// <summary>Waits for responses that have events or end a watch.</summary>
    private static async Task<WatchResponse[]> NextAsync(WatchSession session, ByteString name, Call call)
    {
        while (true)
        {
            Task changed = session.Changed.Next;
            if (session.Take(notifiesIdle: false).ToArray() is { Length: > 0 } responses)
            {
                await DemandAsync(name, LatticeRole.Read, call);
                return responses;
            }

            await changed.WaitAsync(call.Cancellation);
        }
    }

    private static void Watch(WatchSession session, ByteString key, ByteString end, long after)
    {
        if (
            session.Create(
                new WatchCreateRequest
                {
                    Key = key,
                    RangeEnd = end,
                    StartRevision = after + 1,
                }
            ) is
            { Canceled: true } rejected
        )
        {
            throw Errors.Of(Grpc.Core.StatusCode.ResourceExhausted, rejected.CancelReason);
        }
    }

    private async Task<LockResponse> LockAsync(LockRequest request, Call call)
    {
        CampaignResponse won = await CampaignAsync(new CampaignRequest { Name = request.Name, Lease = request.Lease }, call);
        return new LockResponse { Header = won.Header, Key = won.Leader.Key };
    }

    private async Task<EmptyResponse> UnlockAsync(UnlockRequest request, Call call) =>
        new() { Header = (await kv.DeleteAsync(new DeleteRangeRequest { Key = request.Key }, call)).Header };

    private async Task<CampaignResponse> CampaignAsync(CampaignRequest request, Call call)
    {
        await DemandAsync(request.Name, LatticeRole.Write, call);
        var grant = new Proposal { Grant = new LeaseGrantRequest { TTL = DefaultLeaseSeconds } };
        long lease = request.Lease != 0 ? request.Lease : (await call.ProposeAsync(layer, grant, LatticeRole.Write)).Lease.ID;
        ByteString key = Join(request.Name, $"/{lease:x}");
        TxnRequest enter = IfCreatedAt(
            key,
            0,
            new RequestOp
            {
                RequestPut = new PutRequest
                {
                    Key = key,
                    Value = request.Value,
                    Lease = lease,
                },
            }
        );
        enter.Failure.Add(new RequestOp { RequestRange = new RangeRequest { Key = key } });

        // Not cancelled, so that the key is known and can be removed.
        Call uncancelled = call with { Cancellation = CancellationToken.None };
        TxnResponse entered = await kv.TxnAsync(enter, uncancelled);
        KeyValue? existing = entered.Succeeded ? null : entered.Responses[0].ResponseRange.Kvs[0];
        var own = new LeaderKey
        {
            Name = request.Name,
            Key = key,
            Lease = lease,
            Rev = existing?.CreateRevision ?? entered.Header.Revision,
        };
        try
        {
            if (existing is not null && existing.Value != request.Value)
            {
                await ProclaimAsync(new ProclaimRequest { Leader = own, Value = request.Value }, call);
            }

            return new CampaignResponse { Header = await WaitForTurnAsync(own, call), Leader = own };
        }
        catch (OperationCanceledException) when (existing is null)
        {
            await ResignAsync(own, uncancelled);
            throw;
        }
    }

    private async Task<ResponseHeader> WaitForTurnAsync(LeaderKey own, Call call)
    {
        var older = new RangeRequest(Contenders(own.Name, SortOrder.Descend, 2)) { MaxCreateRevision = own.Rev };
        while (true)
        {
            RangeResponse queue = await kv.RangeAsync(older, call);
            if (!queue.Kvs.Any(contender => contender.Key == own.Key))
            {
                throw Errors.SessionExpired;
            }

            if (queue.Kvs.Count == 1)
            {
                return queue.Header;
            }

            using var session = new WatchSession(layer.Space, layer.Header);
            Watch(session, queue.Kvs[0].Key, ByteString.Empty, queue.Header.Revision);
            Watch(session, queue.Kvs[1].Key, ByteString.Empty, queue.Header.Revision);
            await NextAsync(session, own.Name, call);
        }
    }

    private async Task<EmptyResponse> ProclaimAsync(ProclaimRequest request, Call call)
    {
        LeaderKey leader = request.Leader ?? throw Errors.LeaderKeyMissing;
        var put = new RequestOp
        {
            RequestPut = new PutRequest
            {
                Key = leader.Key,
                Value = request.Value,
                Lease = leader.Lease,
            },
        };
        TxnResponse response = await kv.TxnAsync(IfCreatedAt(leader.Key, leader.Rev, put), call);
        return response.Succeeded ? new EmptyResponse { Header = response.Header } : throw Errors.NotElected;
    }

    private async Task<EmptyResponse> ResignAsync(LeaderKey? leader, Call call)
    {
        var delete = new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = leader?.Key ?? throw Errors.LeaderKeyMissing } };
        return new EmptyResponse { Header = (await kv.TxnAsync(IfCreatedAt(leader.Key, leader.Rev, delete), call)).Header };
    }

    private async Task<LeaderResponse> LeaderAsync(LeaderRequest request, Call call)
    {
        RangeResponse oldest = await kv.RangeAsync(Contenders(request.Name, SortOrder.Ascend, 1), call);
        return new LeaderResponse { Header = oldest.Header, Kv = oldest.Kvs.FirstOrDefault() ?? throw Errors.NoneElected };
    }

    private async Task ObserveAsync(IAsyncEnumerable<LeaderRequest> requests, Send<LeaderResponse> send, Call call)
    {
        LeaderRequest request = await requests.FirstOrDefaultAsync(call.Cancellation) ?? new LeaderRequest();
        RangeRequest contenders = Contenders(request.Name, SortOrder.Ascend, 1);
        while (true)
        {
            RangeResponse oldest = await kv.RangeAsync(contenders, call);
            using var session = new WatchSession(layer.Space, layer.Header);
            if (oldest.Kvs is not [var leader])
            {
                Watch(session, contenders.Key, contenders.RangeEnd, oldest.Header.Revision);
                await NextAsync(session, request.Name, call);
                continue;
            }

            Watch(session, leader.Key, ByteString.Empty, oldest.Header.Revision);
            await send([new LeaderResponse { Header = oldest.Header, Kv = leader }]);
            for (bool leads = true; leads; )
            {
                WatchResponse[] responses = await NextAsync(session, request.Name, call);
                Event[] events = [.. responses.SelectMany(response => response.Events)];
                Event[] puts = [.. events.TakeWhile(e => e.Type == EventType.Put)];
                await send(puts.Select(put => new LeaderResponse { Header = layer.Header(put.Kv.ModRevision), Kv = put.Kv }));
                leads = puts.Length == events.Length && !responses[^1].Canceled;
            }
        }
    }
}
