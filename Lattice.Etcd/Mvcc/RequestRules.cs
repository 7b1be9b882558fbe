using Grpc.Core;

namespace Lattice.Etcd.Mvcc;

/// <summary>Checks that do not depend on the state.</summary>
internal static class RequestRules
{
    // A forwarded request and its reply have to stay below the 100 levels of messages that protobuf parses.
    private const int MaxDepth = 32;

    public static void Check(RequestOp request, int maxOperations)
    {
        Check(request, maxOperations, 0);
        if (request.RequestTxn is { } txn)
        {
            _ = WritesOf(txn.Success);
            _ = WritesOf(txn.Failure);
        }
    }

    /// <summary>Whether a range, put or delete in any branch matches.</summary>
    public static bool Contains(this RequestOp request, Func<RequestOp, bool> matches) =>
        request.RequestTxn is { } txn ? txn.Success.Concat(txn.Failure).Any(op => op.Contains(matches)) : matches(request);

    public static bool Writes(this RequestOp request) => request.Contains(static op => op.RequestRange is null);

    private static void Check(RequestOp request, int operations, int depth)
    {
        RpcException? error = request switch
        {
            { RequestRange.Key.IsEmpty: true } or { RequestPut.Key.IsEmpty: true } or { RequestDeleteRange.Key.IsEmpty: true } =>
                Errors.EmptyKey,
            { RequestRange: { } range } when !Enum.IsDefined(range.SortOrder) || !Enum.IsDefined(range.SortTarget) => Errors.InvalidSort,
            { RequestPut: { IgnoreValue: true, Value.IsEmpty: false } } => Errors.ValueProvided,
            { RequestPut: { IgnoreLease: true, Lease: not 0 } } => Errors.LeaseProvided,
            { RequestTxn: { } t } when WidthOf(t) > operations || depth == MaxDepth => Errors.TooManyOperations,
            { RequestTxn: { } t } when t.Compare.Any(c => c.Key.IsEmpty) => Errors.EmptyKey,
            { RequestTxn: { } t } when t.Compare.Any(c => !Enum.IsDefined(c.Result) || !Enum.IsDefined(c.Target)) => Errors.Of(
                StatusCode.InvalidArgument,
                "lattice: a comparison has an unknown result or target"
            ),
            { RequestCase: RequestOp.RequestOneofCase.None } => Errors.KeyNotFound,
            _ => null,
        };
        if (error is not null)
        {
            throw error;
        }

        if (request.RequestTxn is { } txn)
        {
            foreach (RequestOp nested in txn.Success.Concat(txn.Failure))
            {
                Check(nested, operations - WidthOf(txn), depth + 1);
            }
        }
    }

    private static int WidthOf(TxnRequest txn) => Math.Max(txn.Compare.Count, Math.Max(txn.Success.Count, txn.Failure.Count));

    /// <summary>
    /// Rejects a branch that puts a key twice, or puts and deletes it. Like etcd, it accepts a deletion without an end, and a nested one
    /// after a nested put.
    /// </summary>
    private static (HashSet<ByteString> Puts, List<EtcdRange> Deletes) WritesOf(IList<RequestOp> branch)
    {
        var puts = new HashSet<ByteString>(KeyComparer.Instance);
        List<EtcdRange> deletes =
        [
            .. branch
                .Select(op => op.RequestDeleteRange)
                .OfType<DeleteRangeRequest>()
                .Select(delete => new EtcdRange(delete.Key, delete.RangeEnd))
                .Where(range => !range.IsUnbounded),
        ];
        foreach (TxnRequest nested in branch.Select(op => op.RequestTxn).OfType<TxnRequest>())
        {
            var success = WritesOf(nested.Success);
            var failure = WritesOf(nested.Failure);
            Add(success.Puts.Union(failure.Puts, KeyComparer.Instance));
            deletes.AddRange(success.Deletes.Concat(failure.Deletes));
        }

        Add(branch.Select(op => op.RequestPut?.Key).OfType<ByteString>());
        return (puts, deletes);

        void Add(IEnumerable<ByteString> keys)
        {
            if (keys.Any(key => !puts.Add(key) || deletes.Exists(range => range.Contains(key))))
            {
                throw Errors.DuplicateKey;
            }
        }
    }
}
