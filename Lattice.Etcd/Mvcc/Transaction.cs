using static Lattice.Etcd.Protos.Compare.Types;

namespace Lattice.Etcd.Mvcc;

/// <summary>Executes one request on keys. All its changes get one revision. After an error, the caller rolls the store back.</summary>
/// <param name="start">State that the request sees: the latest one if it writes.</param>
/// <param name="maxResponseBytes">Limit of the keys and values in the response.</param>
internal sealed class Transaction(Store store, StoreState start, long maxResponseBytes)
{
    private long _responseBytes;
    private bool _hasWritten;

    private long Revision => _hasWritten ? start.Revision + 1 : start.Revision;

    private ResponseHeader Header => new() { Revision = Revision };

    public ResponseOp Execute(RequestOp request)
    {
        // The order of these checks decides which of several errors the client gets.
        if (request.RequestTxn is { } txn)
        {
            RequestOp[] chosen = [.. Chosen(txn)];
            foreach (PutRequest put in chosen.Select(op => op.RequestPut).OfType<PutRequest>())
            {
                CheckKey(put);
                CheckLease(put);
            }

            foreach (RangeRequest range in chosen.Select(op => op.RequestRange).OfType<RangeRequest>())
            {
                CheckRevision(range.Revision);
            }
        }

        return Run(request);
    }

    private static bool Holds(Compare compare, KeyValue version)
    {
        int order = compare.Target switch
        {
            CompareTarget.Version => version.Version.CompareTo(compare.Version),
            CompareTarget.Create => version.CreateRevision.CompareTo(compare.CreateRevision),
            CompareTarget.Mod => version.ModRevision.CompareTo(compare.ModRevision),
            CompareTarget.Lease => version.Lease.CompareTo(compare.Lease),
            _ => KeyComparer.Instance.Compare(version.Value, compare.Value),
        };
        return compare.Result switch
        {
            CompareResult.Equal => order == 0,
            CompareResult.Greater => order > 0,
            CompareResult.Less => order < 0,
            _ => order != 0,
        };
    }

    // The comparisons of nested transactions also see the state before the request.
    private bool Succeeds(TxnRequest txn) =>
        txn.Compare.All(compare =>
            store
                .Index.Range(new EtcdRange(compare.Key, compare.RangeEnd), start.Revision)
                .DefaultIfEmpty()
                .All(version =>
                    (version is not null || compare.Target != CompareTarget.Value) && Holds(compare, version?.Checked() ?? new KeyValue())
                )
        );

    private IEnumerable<RequestOp> Chosen(TxnRequest txn) =>
        (Succeeds(txn) ? txn.Success : txn.Failure).SelectMany(op => op.RequestTxn is { } nested ? Chosen(nested) : [op]);

    private ResponseOp Run(RequestOp request) =>
        request.RequestCase switch
        {
            RequestOp.RequestOneofCase.RequestRange => new ResponseOp { ResponseRange = Range(request.RequestRange) },
            RequestOp.RequestOneofCase.RequestPut => new ResponseOp { ResponsePut = Put(request.RequestPut) },
            RequestOp.RequestOneofCase.RequestDeleteRange => new ResponseOp { ResponseDeleteRange = Delete(request.RequestDeleteRange) },
            RequestOp.RequestOneofCase.RequestTxn => new ResponseOp { ResponseTxn = Txn(request.RequestTxn) },
            _ => throw Errors.KeyNotFound,
        };

    private TxnResponse Txn(TxnRequest request)
    {
        var response = new TxnResponse { Header = new ResponseHeader(), Succeeded = Succeeds(request) };
        response.Responses.AddRange((response.Succeeded ? request.Success : request.Failure).Select(Run));
        return response;
    }

    private RangeResponse Range(RangeRequest request)
    {
        CheckRevision(request.Revision);
        long revision = request.Revision > 0 ? request.Revision : Revision;
        RangeResponse response = RangeQuery.Execute(request, store.Index, revision);
        response.Header = Header;
        foreach (KeyValue version in response.Kvs)
        {
            Charge(version);
        }

        return response;
    }

    private PutResponse Put(PutRequest request)
    {
        CheckLease(request);
        CheckKey(request);
        KeyValue? previous = request.PrevKv ? store.Index.Get(request.Key) : null;
        Charge(previous);
        _hasWritten = true;
        store.Apply(new Mutation { Revision = Revision, Put = request });
        return new PutResponse { Header = Header, PrevKv = previous };
    }

    private DeleteRangeResponse Delete(DeleteRangeRequest request)
    {
        var response = new DeleteRangeResponse();
        foreach (KeyValue version in store.Index.Range(new EtcdRange(request.Key, request.RangeEnd)))
        {
            response.Deleted++;
            if (request.PrevKv)
            {
                Charge(version);
                response.PrevKvs.Add(version);
            }
        }

        if (response.Deleted > 0)
        {
            _hasWritten = true;
            store.Apply(new Mutation { Revision = Revision, Delete = request });
        }

        response.Header = Header;
        return response;
    }

    private void Charge(KeyValue? version)
    {
        _responseBytes += VersionIndex.SizeOf(version);
        if (_responseBytes > maxResponseBytes)
        {
            throw Errors.ResponseTooLarge;
        }
    }

    private void CheckKey(PutRequest put)
    {
        if ((put.IgnoreValue || put.IgnoreLease) && store.Index.Get(put.Key) is null)
        {
            throw Errors.KeyNotFound;
        }
    }

    private void CheckLease(PutRequest put)
    {
        if (put.Lease != 0 && !store.Leases.ContainsKey(put.Lease))
        {
            throw Errors.LeaseNotFound;
        }
    }

    private void CheckRevision(long revision)
    {
        if (revision > start.Revision)
        {
            throw Errors.FutureRevision;
        }

        if (revision > 0 && (revision < start.Compacted || store.Index.EndOfGap(revision) is not null))
        {
            throw Errors.Compacted;
        }
    }
}
