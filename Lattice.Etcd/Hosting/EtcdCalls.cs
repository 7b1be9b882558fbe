using Grpc.Core;
using Lattice.Etcd.Services;
using Lattice.Protocol.Calls;

namespace Lattice.Etcd.Hosting;

/// <summary>Translates the calls of Lattice's client into requests of etcd.</summary>
internal sealed class EtcdCalls(EtcdLayer layer) : IEtcdCalls
{
    private const int PageKeys = 10_000;
    private const int PageBytes = 1 << 20;

    private readonly KvService _kv = new(layer);

    public Task<EtcdResult> ReadAsync(EtcdRead read) =>
        TranslateErrorsAsync(async () =>
        {
            var request = new RangeRequest
            {
                Key = Bytes(read.Key),
                RangeEnd = Bytes(read.End),
                Revision = read.Revision,
                Limit = PageKeys,
            };
            RangeResponse range = await _kv.RangeAsync(request, Call.Authorized).ConfigureAwait(false);
            int bytes = 0;
            EtcdRow[] rows = [.. range.Kvs.TakeWhile((key, i) => (bytes += key.CalculateSize()) <= PageBytes || i == 0).Select(RowOf)];
            return new EtcdResult(range.Header.Revision, rows) { HasMore = rows.Length < range.Count };
        });

    public Task<EtcdResult> WriteAsync(EtcdWrite write, TokenRecord? bearer = null) =>
        TranslateErrorsAsync(async () =>
        {
            ByteString key = Bytes(write.Key);
            var request = new TxnRequest();
            request.Success.Add(
                write.Value is null
                    ? new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = key } }
                    : new RequestOp
                    {
                        RequestPut = new PutRequest { Key = key, Value = Bytes(write.Value) },
                    }
            );
            if (write.Expected is { } revision)
            {
                request.Compare.Add(
                    new Compare
                    {
                        Key = key,
                        Target = Compare.Types.CompareTarget.Mod,
                        ModRevision = revision,
                    }
                );
            }

            Principal caller = Principal.Anyone with { Share = bearer is null ? null : SpaceShares.Of(bearer) };
            TxnResponse txn = await _kv.TxnAsync(request, Call.Authorized with { Caller = caller }).ConfigureAwait(false);
            return new EtcdResult(txn.Header.Revision, [])
            {
                HasChanged = txn.Succeeded && txn.Responses[0].ResponseDeleteRange?.Deleted != 0,
            };
        });

    public Task<EtcdResult> CompactAsync(long revision) =>
        TranslateErrorsAsync(async () =>
        {
            await layer.Barrier.PassAsync(CancellationToken.None).ConfigureAwait(false);
            long oldest = revision == 0 ? layer.Space.State.Revision : revision;
            if (oldest > layer.Space.State.Compacted)
            {
                await _kv.CompactAsync(new CompactionRequest { Revision = oldest }, Call.Authorized).ConfigureAwait(false);
            }

            var disarm = new AlarmRequest { Action = AlarmAction.Deactivate, Alarm = AlarmType.Nospace };
            await layer.ProposeAsync(new Proposal { Alarm = disarm }, CancellationToken.None).ConfigureAwait(false);
            return new EtcdResult(oldest, []);
        });

    public Task<EtcdResult> ImportAsync(EtcdImport import) =>
        TranslateErrorsAsync(async () =>
        {
            try
            {
                var proposal = new Proposal { Import = ImportPiece.Parser.ParseFrom(import.Piece) };
                await layer.ProposeAsync(proposal, CancellationToken.None).ConfigureAwait(false);
                return new EtcdResult(0, []) { HasChanged = true };
            }
            catch (RpcException e) when (e.Is(Errors.ImportInterrupted) || e.StatusCode == StatusCode.FailedPrecondition)
            {
                return new EtcdResult(0, []) { Rejection = e.Is(Errors.ImportInterrupted) ? null : e.Status.Detail };
            }
        });

    private static ByteString Bytes(byte[] bytes) => ByteString.CopyFrom(bytes.AsSpan());

    private static EtcdRow RowOf(KeyValue key) =>
        new(key.Key.ToByteArray(), key.Value.ToByteArray(), key.CreateRevision, key.ModRevision, key.Version, key.Lease);

    private async Task<EtcdResult> TranslateErrorsAsync(Func<Task<EtcdResult>> call)
    {
        try
        {
            return await call().ConfigureAwait(false);
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.InvalidArgument or StatusCode.OutOfRange or StatusCode.ResourceExhausted)
        {
            return new EtcdResult(0, []) { Rejection = e.Status.Detail };
        }
        catch (Exception e) when (e is RpcException or DamagedMemoryException)
        {
            throw new EtcdUnavailableException(layer.Log.Report(e).Status.Detail, e);
        }
    }
}

/// <summary>The layer cannot answer a call now. The outcome of a write is unknown.</summary>
internal sealed class EtcdUnavailableException(string message, Exception inner) : Exception(message, inner);
