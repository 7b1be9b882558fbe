using Lattice.Etcd.Mvcc;

namespace Lattice.Etcd.Services;

internal sealed class KvService(EtcdLayer layer)
{
    private const long MaxResponseBytes = 1 << 30;

    public void AddTo(IMethodTable table)
    {
        table.Unary<RangeRequest, RangeResponse>(new("etcdserverpb.KV/Range", Role.Read, "kv/range"), (r, call) =>
            RangeAsync(r, call.Cancellation)
        );
        table.Unary<PutRequest, PutResponse>(new("etcdserverpb.KV/Put", Role.Write, "kv/put"), (r, call) => PutAsync(r, call.Cancellation));
        table.Unary<DeleteRangeRequest, DeleteRangeResponse>(new("etcdserverpb.KV/DeleteRange", Role.Write, "kv/deleterange"), (r, call) =>
            DeleteAsync(r, call.Cancellation)
        );
        table.Unary<TxnRequest, TxnResponse>(new("etcdserverpb.KV/Txn", Role.Read, "kv/txn"), (request, call) =>
        {
            call.Demand(new RequestOp { RequestTxn = request }.Writes() ? Role.Write : Role.None);
            return TxnAsync(request, call.Cancellation);
        });
        table.Unary<CompactionRequest, EmptyResponse>(new("etcdserverpb.KV/Compact", Role.Write, "kv/compaction"), (r, call) =>
            CompactAsync(r, call.Cancellation)
        );
    }

    public async Task<RangeResponse> RangeAsync(RangeRequest request, CancellationToken cancellation)
    {
        Reply reply = await ExecuteAsync(new RequestOp { RequestRange = request }, cancellation);
        reply.Operation.ResponseRange.Header = layer.Header(reply.Revision);
        return reply.Operation.ResponseRange;
    }

    public async Task<PutResponse> PutAsync(PutRequest request, CancellationToken cancellation)
    {
        Reply reply = await ExecuteAsync(new RequestOp { RequestPut = request }, cancellation);
        reply.Operation.ResponsePut.Header = layer.Header(reply.Revision);
        return reply.Operation.ResponsePut;
    }

    public async Task<DeleteRangeResponse> DeleteAsync(DeleteRangeRequest request, CancellationToken cancellation)
    {
        Reply reply = await ExecuteAsync(new RequestOp { RequestDeleteRange = request }, cancellation);
        reply.Operation.ResponseDeleteRange.Header = layer.Header(reply.Revision);
        return reply.Operation.ResponseDeleteRange;
    }

    public async Task<TxnResponse> TxnAsync(TxnRequest request, CancellationToken cancellation)
    {
        Reply reply = await ExecuteAsync(new RequestOp { RequestTxn = request }, cancellation);
        reply.Operation.ResponseTxn.Header = layer.Header(reply.Revision);
        return reply.Operation.ResponseTxn;
    }

    public async Task<EmptyResponse> CompactAsync(CompactionRequest request, CancellationToken cancellation)
    {
        Reply reply = await layer.ProposeAsync(new Proposal { Compact = request.Revision }, cancellation);

        // Serializable reads on this node see the compaction, too.
        await layer.Barrier.PassAsync(cancellation);
        return new EmptyResponse { Header = layer.Header(reply.Revision) };
    }

    private Task<Reply> ExecuteAsync(RequestOp request, CancellationToken cancellation)
    {
        RequestRules.Check(request);
        return request.Writes() ? layer.ProposeAsync(new Proposal { Operation = request }, cancellation) : ReadAsync(request, cancellation);
    }

    private async Task<Reply> ReadAsync(RequestOp request, CancellationToken cancellation)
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

            lock (layer.Space.Lock)
            {
                if (layer.Space.Position is not null)
                {
                    Store store = layer.Space.Store;
                    ResponseOp response = new Transaction(store, store.Committed, MaxResponseBytes).Execute(request);
                    return new Reply { Revision = store.Committed.Revision, Operation = response };
                }
            }
        }
    }
}
