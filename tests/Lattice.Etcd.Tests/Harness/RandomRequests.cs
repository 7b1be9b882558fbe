using Etcdserverpb;
using Google.Protobuf;
using static Etcdserverpb.Compare.Types;
using static Etcdserverpb.RangeRequest.Types;

namespace Lattice.Etcd.Tests.Harness;

/// <summary>Valid and invalid requests on few keys and leases.</summary>
internal sealed class RandomRequests(Random random)
{
    // At most twelve: etcd's order of equal elements is stable up to that number.
    private static readonly string[] Keys = ["a", "a\0", "a/1", "a/2", "b", "ba", "c", "d", "\u00ff"];

    /// <summary>The current revision, near which the requests choose theirs.</summary>
    public long Revision { get; set; } = 1;

    public IMessage Next() =>
        random.Next(100) switch
        {
            < 30 => Put(),
            < 55 => Range(),
            < 60 => Delete(),
            < 88 => Survivable(Txn(0)),
            < 90 => new CompactionRequest { Revision = Recent(), Physical = true },
            < 95 => new LeaseGrantRequest { ID = Lease(), TTL = OneIn(10) ? long.MaxValue : 3600 },
            < 97 => new LeaseRevokeRequest { ID = Lease() },
            _ => new LeaseTimeToLiveRequest { ID = Lease(), Keys = OneIn(2) },
        };

    // etcd 3.4.23 crashes if a put needs the key that its own transaction has deleted.
    private static TxnRequest Survivable(TxnRequest txn)
    {
        bool hasDeleted = false;
        foreach (RequestOp operation in Flatten(txn))
        {
            hasDeleted |= operation.RequestDeleteRange?.RangeEnd == Bytes("\0");
            if (hasDeleted && operation.RequestPut is { } put)
            {
                put.IgnoreValue = put.IgnoreLease = false;
            }
        }

        return txn;
    }

    private static IEnumerable<RequestOp> Flatten(TxnRequest txn) =>
        txn.Success.Concat(txn.Failure).SelectMany(operation => operation.RequestTxn is { } nested ? Flatten(nested) : [operation]);

    private bool OneIn(int count) => random.Next(count) == 0;

    private ByteString Key() => Bytes(OneIn(150) ? "" : Keys[random.Next(Keys.Length)]);

    private ByteString End() =>
        OneIn(3) ? ByteString.Empty
        : OneIn(2) ? Bytes("\0")
        : Key();

    private ByteString Value() => Bytes(OneIn(10) ? "" : $"v{random.Next(4)}");

    private long Lease() => random.Next(1, 4);

    private long Recent() => Math.Max(1, Revision + 2 - random.Next(30));

    private long Rarely() => OneIn(8) ? Recent() : 0;

    private PutRequest Put()
    {
        var put = new PutRequest
        {
            Key = Key(),
            PrevKv = OneIn(2),
            IgnoreValue = OneIn(12),
            IgnoreLease = OneIn(12),
        };
        put.Value = put.IgnoreValue && !OneIn(8) ? ByteString.Empty : Value();
        put.Lease = OneIn(4) ? Lease() : 0;
        return put;
    }

    private DeleteRangeRequest Delete() =>
        new()
        {
            Key = Key(),
            RangeEnd = OneIn(2) ? End() : ByteString.Empty,
            PrevKv = OneIn(2),
        };

    private RangeRequest Range() =>
        new()
        {
            Key = Key(),
            RangeEnd = End(),
            Limit = random.Next(-1, 4),
            Revision = OneIn(4) ? Recent() : 0,
            SortOrder = (SortOrder)random.Next(3),
            SortTarget = (SortTarget)random.Next(5),
            Serializable = OneIn(4),
            KeysOnly = OneIn(5),
            CountOnly = OneIn(10),
            MinModRevision = Rarely(),
            MaxModRevision = Rarely(),
            MinCreateRevision = Rarely(),
            MaxCreateRevision = Rarely(),
        };

    private Compare Comparison()
    {
        Compare compare = random.Next(5) switch
        {
            0 => new() { Target = CompareTarget.Version, Version = random.Next(4) },
            1 => new() { Target = CompareTarget.Create, CreateRevision = OneIn(3) ? 0 : Recent() },
            2 => new() { Target = CompareTarget.Mod, ModRevision = Recent() },
            3 => new() { Target = CompareTarget.Value, Value = Value() },
            _ => new() { Target = CompareTarget.Lease, Lease = random.Next(4) },
        };
        (compare.Key, compare.RangeEnd, compare.Result) = (Key(), OneIn(3) ? End() : ByteString.Empty, (CompareResult)random.Next(4));
        return compare;
    }

    private TxnRequest Txn(int depth) =>
        new()
        {
            Compare = { Some(2, Comparison) },
            Success = { Some(3, () => Operation(depth)) },
            Failure = { Some(3, () => Operation(depth)) },
        };

    private RequestOp Operation(int depth) =>
        random.Next(depth < 2 ? 8 : 7) switch
        {
            < 3 => new() { RequestPut = Put() },
            < 6 => new() { RequestRange = Range() },
            6 => new() { RequestDeleteRange = Delete() },
            _ => new() { RequestTxn = Txn(depth + 1) },
        };

    private T[] Some<T>(int most, Func<T> next) => [.. Enumerable.Range(0, random.Next(most + 1)).Select(_ => next())];
}
