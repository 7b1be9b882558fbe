using System.Text;
using Lattice.Grains.Requests;
using Lattice.Protocol.Changes;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Transactions;

namespace Lattice.Fuzzing.Targets;

/// <summary>Inputs for <see cref="BatchTarget"/>, with every kind of command and query.</summary>
internal static class BatchExamples
{
    private static readonly byte[] First = Bytes("shop/{1}a");
    private static readonly byte[] Second = Bytes("shop/{1}b");
    private static readonly byte[] Value = Bytes("value");
    private static readonly OwnerTag Owner = Permissions.Of(BatchTarget.ShopToken).Owner;

    public static IEnumerable<byte[]> All()
    {
        foreach (byte client in (byte[])[BatchTarget.Shop, BatchTarget.Administrator])
        {
            yield return Input(client, Records());
            yield return Input(client, Session());
            yield return Input(client, Lease());
            yield return Input(client, TransactionOverGroups());
        }
    }

    private static IEnumerable<byte[]> Records()
    {
        yield return Write(new Command([Condition.IsAbsent(First)], [Operation.Put(First, Value), Operation.Increment(Second, 5)]));
        yield return Write(new Command([Condition.HasValue(First, Value)], [Operation.Expire(First, TimeSpan.FromSeconds(1))]));
        yield return Query(QueryBatch.EncodeGets([First, Second]));
        yield return Write(new Command([Condition.Exists(Second)], [Operation.Get(First), Operation.Delete(Second)]));
        yield return Query(QueryBatch.EncodeScan(new ScanPage(Bytes("shop/"), Bytes("shop0"), Limit: 10, KeysOnly: false)));
        yield return Query(new ChangeQuery(Bytes("shop/"), From: 1) { Ranges = [(First, Second)] }.Encode());
    }

    private static IEnumerable<byte[]> Session()
    {
        Guid session = WriteBatch.NewSession(applied: 1, random => random.Fill(7));
        var put = new Command([], [Operation.Put(First, Value, TimeSpan.FromSeconds(2))]);
        var change = new Command([Condition.HasRevision(First, 3)], [Operation.Put(First, Second)]);
        yield return [BatchTarget.Write, .. WriteBatch.Encode(session, lowest: 1, [(1, put), (2, change)])];
        yield return [BatchTarget.Write, .. WriteBatch.Encode(session, lowest: 2, [(2, change), (3, put)])];
    }

    private static IEnumerable<byte[]> Lease()
    {
        const ulong TimeToLiveMs = 2000;
        ulong lease = Owner.Mark(1);
        yield return WriteOverSlots(
            [],
            Operation.Put(SystemKeys.Lease(lease), BitConverter.GetBytes(TimeToLiveMs), TimeSpan.FromSeconds(2))
        );
        Command attached = LeaseCommands.Attach(new Command([], [Operation.PutWithLease(First, Value, lease)]));
        yield return Write(attached with { Step = TransactionStep.Execute });
        yield return Write(LeaseCommands.Release([new KeyRevision(SystemKeys.Attachment(lease, First), 4)]));
    }

    private static IEnumerable<byte[]> TransactionOverGroups()
    {
        var id = new UInt128(Owner.Mark(1), 1);
        byte[] record = SystemKeys.Transaction(id);
        var commit = new TransactionStep(TransactionPhase.Commit, id, [new KeyRevision(First, 9)]);
        var decide = TransactionStep.Of(TransactionPhase.Decide, TransactionIds.Numbered(id, 1), [First], 9);
        return
        [
            WriteOverSlots([Condition.IsAbsent(record)], Operation.Put(record, default, TimeSpan.FromSeconds(5))),
            Write(new Command([], [Operation.Put(First, Value)]) { Step = new TransactionStep(TransactionPhase.Prepare, id, []) }),
            Write(new Command([Condition.IsAbsent(Second)], []) { Step = new TransactionStep(TransactionPhase.Inspect, id, []) }),
            Write(new Command([], [Operation.Put(Second, Value)]) { Step = decide }),
            WriteOverSlots([Condition.Exists(record)], Operation.Put(record, commit.Encode())),
            Write(new Command([], []) { Step = commit }),
            Write(new Command([], []) { Step = new TransactionStep(TransactionPhase.Abort, id, [new KeyRevision(Second, 0)]) }),
        ];
    }

    private static byte[] Input(byte client, IEnumerable<byte[]> batches) =>
        [client, .. batches.Aggregate((joined, next) => [.. joined, .. BatchTarget.Separator, .. next])];

    private static byte[] WriteOverSlots(Condition[] conditions, Operation operation) =>
        Write(new Command(conditions, [operation]) { Step = TransactionStep.Execute });

    private static byte[] Write(Command command) => [BatchTarget.Write, .. WriteBatch.Encode([command])];

    private static byte[] Query(byte[] batch) => [BatchTarget.Query, .. batch];

    private static byte[] Bytes(string text) => Encoding.ASCII.GetBytes(text);
}
