using Lattice.Etcd.Mvcc;

namespace Lattice.Etcd.Services;

internal sealed class KvService(EtcdLayer layer)
{
    private const long MaxResponseBytes = 1 << 30;

    public void AddTo(IMethodTable table)
    {
        table.Unary<RangeRequest, RangeResponse>(new("etcdserverpb.KV/Range", LatticeRole.Read, "kv/range"), RangeAsync);
        table.Unary<PutRequest, PutResponse>(new("etcdserverpb.KV/Put", LatticeRole.Write, "kv/put"), PutAsync);
        table.Unary<DeleteRangeRequest, DeleteRangeResponse>(
            new("etcdserverpb.KV/DeleteRange", LatticeRole.Write, "kv/deleterange"),
            DeleteAsync
        );
        table.Unary<TxnRequest, TxnResponse>(new("etcdserverpb.KV/Txn", LatticeRole.Read, "kv/txn"), TxnAsync);
        table.Unary<CompactionRequest, EmptyResponse>(new("etcdserverpb.KV/Compact", LatticeRole.Write, "kv/compaction"), CompactAsync);
    }

    public async Task<RangeResponse> RangeAsync(RangeRequest request, Call call)
    {
        Reply reply = await ExecuteAsync(new RequestOp { RequestRange = request }, call);
        reply.Operation.ResponseRange.Header = layer.Header(reply.Revision);
        return reply.Operation.ResponseRange;
    }

    public async Task<PutResponse> PutAsync(PutRequest request, Call call)
    {
        Reply reply = await ExecuteAsync(new RequestOp { RequestPut = request }, call);
        reply.Operation.ResponsePut.Header = layer.Header(reply.Revision);
        return reply.Operation.ResponsePut;
    }

    public async Task<DeleteRangeResponse> DeleteAsync(DeleteRangeRequest request, Call call)
    {
        Reply reply = await ExecuteAsync(new RequestOp { RequestDeleteRange = request }, call);
        reply.Operation.ResponseDeleteRange.Header = layer.Header(reply.Revision);
        return reply.Operation.ResponseDeleteRange;
    }

    public async Task<TxnResponse> TxnAsync(TxnRequest request, Call call)
    {
        Reply reply = await ExecuteAsync(new RequestOp { RequestTxn = request }, call);
        reply.Operation.ResponseTxn.Header = layer.Header(reply.Revision);
        return reply.Operation.ResponseTxn;
    }

    public async Task<EmptyResponse> CompactAsync(CompactionRequest request, Call call)
    {
        Reply reply = await call.ProposeAsync(layer, new Proposal { Compact = request.Revision }, LatticeRole.Write, (_, writable) =>
            writable.IsAll ? null : "compact the history of all keys"
        );

        // Serializable reads on this node see the compaction, too.
        await layer.Barrier.PassAsync(call.Cancellation);
        return new EmptyResponse { Header = layer.Header(reply.Revision) };
    }

    private async Task<Reply> ExecuteAsync(RequestOp request, Call call)
    {
        RequestRules.Check(request, layer.Options.MaxOperations);
        KeyCheck keys = (readable, writable) => KeyChecks.Check(request, readable, writable);
        if (request.Writes())
        {
            return await call.ProposeAsync(layer, new Proposal { Operation = request }, LatticeRole.Write, keys);
        }

        while (true)
        {
            Principal caller = await call.DemandAsync(LatticeRole.Read, keys);
            Reply reply = await ReadAsync(request, caller, call.Cancellation);
            if (caller.AuthRevision == 0 || caller.AuthRevision == layer.Space.Users?.State.Revision)
            {
                return reply;
            }
        }
    }

    private async Task<Reply> ReadAsync(RequestOp request, Principal caller, CancellationToken cancellation)
    {
        // A transaction that only compares is linearizable.
        bool isSerializable =
            request.Contains(static op => op.RequestRange.Serializable) && !request.Contains(static op => !op.RequestRange.Serializable);
        for (bool waits = !isSerializable || !layer.HasOwnWrites; ; waits = true)
        {
            if (waits)
            {
                await layer.Barrier.PassAsync(cancellation);
            }

            bool takesTurn = caller.Name.Length > 0 && request.Contains(static op => !op.RequestRange.RangeEnd.IsEmpty);
            Reply? reply = takesTurn
                ? await layer.RangeReads.RunAsync(caller.Name, () => TryRead(request), cancellation)
                : TryRead(request);
            if (reply is not null)
            {
                return reply;
            }
        }
    }

    /// <summary>Returns null while the key space is being loaded.</summary>
    private Reply? TryRead(RequestOp request)
    {
        lock (layer.Space.Lock)
        {
            if (layer.Space.Position is null)
            {
                return null;
            }

            Store store = layer.Space.Store;
            ResponseOp response = new Transaction(store, store.Committed, MaxResponseBytes).Execute(request);
            return new Reply { Revision = store.Committed.Revision, Operation = response };
        }
    }
}
