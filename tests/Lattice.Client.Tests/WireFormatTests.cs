using System.Buffers.Binary;
using System.Text;
using CsCheck;
using Lattice.Client.Core.Groups;
using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Wire;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Documented = Lattice.Simulation.Clients;
using OperationKind = Lattice.Grains.Requests.OperationKind;

namespace Lattice.Client.Tests;

/// <summary>
/// Compares the request protocol with the simulator's implementation, which was written from <c>docs/internals/wire-format.md</c> alone.
/// </summary>
public class WireFormatTests
{
    private static readonly Gen<string> Key = Gen.Int[0, 5].Select(i => $"k{i}");

    private static readonly Gen<string> Value = Gen.Char["abc"].Array[0, 3].Select(letters => new string(letters));

    private static readonly Gen<Documented.Condition> AnyCondition =
        from kind in Gen.Int[1, 4]
        from key in Key
        from value in Value
        from revision in Gen.ULong[0, 5]
        select new Documented.Condition((Documented.ConditionKind)kind, key, revision, value);

    private static readonly Gen<Documented.Operation> AnyOperation =
        from kind in Gen.Int[1, 3]
        from key in Key
        from value in Value
        from hours in Gen.ULong[0, 3]
        select new Documented.Operation((Documented.OperationKind)kind, key, value, hours * 3_600_000);

    private static readonly Gen<Documented.Command> AnyCommand = Gen.Select(
        AnyCondition.Array[0, 2],
        AnyOperation.Array[0, 3],
        (conditions, operations) => new Documented.Command(conditions, operations)
    );

    [Fact]
    public void Write_batches_are_encoded_as_documented() =>
        Gen.Select(Gen.ULong, Gen.ULong, Gen.ULong, AnyCommand.Array[0, 6])
            .Sample(
                (high, low, lowest, commands) =>
                {
                    var client = new UInt128(high, low);
                    Span<byte> id = stackalloc byte[16];
                    BinaryPrimitives.WriteUInt128LittleEndian(id, client);
                    Documented.Command[] numbered = [.. commands.Select((c, i) => c with { Sequence = (ulong)i + lowest })];
                    Assert.Equal(
                        Documented.WireFormat.Write(client, lowest, numbered),
                        WriteBatch.Encode(new Guid(id), lowest, [.. numbered.Select(c => (c.Sequence, Translate(c)))])
                    );
                },
                iter: 500
            );

    [Fact]
    public void Query_batches_are_encoded_as_documented() =>
        Gen.Select(Key.Array[0, 8], Key, Key, Gen.UInt)
            .Sample(
                (keys, from, to, limit) =>
                {
                    Assert.Equal(
                        Documented.WireFormat.Write([.. keys.Select(key => new Documented.Query(key))]),
                        QueryBatch.EncodeGets([.. keys.Select(Bytes)])
                    );

                    // Clients leave the limit in bytes to the server.
                    byte[] scan = Documented.WireFormat.Write([new Documented.Query(from, to, limit)]);
                    Assert.Equal([.. scan[..^5], 0, 0, 0, 0, 0], QueryBatch.EncodeScan(new ScanPage(Bytes(from), Bytes(to), limit, false)));
                    Assert.Equal([.. scan[..^5], 0, 0, 0, 0, 1], QueryBatch.EncodeScan(new ScanPage(Bytes(from), Bytes(to), limit, true)));
                },
                iter: 500
            );

    [Fact]
    public void Scans_name_the_slots_of_their_group_as_documented()
    {
        // Group 1 has the slots 0 to 99 and from 300 on.
        var topology = new Topology(new ClusterTopology { Name = "", Slots = [new(0, 1), new(100, 2), new(300, 1)] });
        ulong slots = Documented.WireFormat.HashOf(slot => slot is < 100 or >= 300);
        byte[] scan = Documented.WireFormat.Write([new Documented.Query("a", "b", 7)], slots);

        Assert.Equal(
            [.. scan[..^5], 0, 0, 0, 0, 0],
            QueryBatch.EncodeScan(new ScanPage(Bytes("a"), Bytes("b"), 7, false), topology.SlotsOf(1))
        );
    }

    [Fact]
    public void Results_are_decoded_as_documented() =>
        Gen.Select(AnyCommand.Array[1, 8].Array[1, 6], Gen.UInt[1, 4])
            .Sample(
                (batches, limit) =>
                {
                    using var server = new ServerState();
                    foreach (Documented.Command[] commands in batches)
                    {
                        ReadOnlyMemory<byte> answer = server.Write(WriteBatch.Encode([.. commands.Select(Translate)]));
                        AssertSame(Documented.WireFormat.ReadWriteResults(answer.Span), WriteBatch.DecodeResults(answer));
                    }

                    Documented.Query[] queries = [.. Enumerable.Range(0, 7).Select(i => new Documented.Query($"k{i}"))];
                    ReadOnlyMemory<byte> gets = server.Query(QueryBatch.EncodeGets([.. queries.Select(q => Bytes(q.From))]));
                    Documented.QueryResults read = Documented.WireFormat.ReadQueryResults(gets.Span, queries);
                    Assert.Equal(read.AppliedIndex, QueryBatch.AppliedIndexOf(gets));
                    Assert.Equal(read.Results.Select(r => r.Records[0].Record), QueryBatch.DecodeGets(gets).Select(Translate));

                    ReadOnlyMemory<byte> scan = server.Query(QueryBatch.EncodeScan(new ScanPage(default, default, limit, false)));
                    Documented.QueryResult page = Documented.WireFormat.ReadQueryResults(scan.Span, [new Documented.Query("", "")]).Results[
                        0
                    ];
                    ScanResult decoded = QueryBatch.DecodeScan(scan);
                    Assert.Equal(page.Next, Encoding.UTF8.GetString(decoded.Next.Span));
                    Assert.Equal(page.Records, decoded.Records.Select(r => (Encoding.UTF8.GetString(r.Key.Span), Translate(r.Record))));
                },
                iter: 60,
                threads: 2
            );

    [Fact]
    public void Rejected_queries_are_decoded_as_documented()
    {
        using var server = new ServerState();
        ReadOnlyMemory<byte> answer = server.Query(QueryBatch.EncodeGets([new byte[5000]]));
        Documented.QueryResults read = Documented.WireFormat.ReadQueryResults(answer.Span, []);
        QueryRefusedException refused = Assert.Throws<QueryRefusedException>(() => QueryBatch.DecodeGets(answer));
        Assert.Equal(RefusalReason.KeyTooLarge, refused.Reason);
        Assert.Equal((read.Code, read.Message), ((int)refused.Reason, refused.Message));
    }

    [Fact]
    public void Truncated_results_and_additional_bytes_are_rejected()
    {
        using var server = new ServerState();
        byte[] written = server.Write(WriteBatch.Encode([new Command([], [Operation.Put(Bytes("k"), Bytes("v"))])])).ToArray();
        byte[] read = server.Query(QueryBatch.EncodeGets([Bytes("k")])).ToArray();
        byte[] scanned = server.Query(QueryBatch.EncodeScan(new ScanPage(default, default, 0, false))).ToArray();
        AssertExact(written, bytes => WriteBatch.DecodeResults(bytes));
        AssertExact(read, bytes => QueryBatch.DecodeGets(bytes));
        AssertExact(scanned, bytes => QueryBatch.DecodeScan(bytes));

        static void AssertExact(byte[] bytes, Action<byte[]> decode)
        {
            decode(bytes);
            Assert.All(Enumerable.Range(0, bytes.Length), length => Assert.Throws<WireFormatException>(() => decode(bytes[..length])));
            Assert.Throws<WireFormatException>(() => decode([.. bytes, 0]));
        }
    }

    [Fact]
    public void A_record_with_any_expiry_is_readable()
    {
        using var server = new ServerState();
        server.Write(
            WriteBatch.Encode([new Command([], [new Operation(OperationKind.Put, "k"u8.ToArray(), "v"u8.ToArray(), ulong.MaxValue)])])
        );

        LatticeRecord seen = WriteBatch
            .DecodeResults(server.Write(WriteBatch.Encode([new Command([Condition.IsAbsent("k"u8.ToArray())], [])])))[0]
            .Records[0]!;
        LatticeRecord read = QueryBatch.DecodeGets(server.Query(QueryBatch.EncodeGets(["k"u8.ToArray()])))[0]!;

        Assert.Equal(DateTimeOffset.MaxValue, seen.ExpiresAt);
        Assert.Equal(9999, read.ExpiresAt!.Value.Year);
        Assert.Equal("v", read.Text);
    }

    [Fact]
    public void A_time_to_live_above_1000_years_is_unlimited()
    {
        var longest = TimeSpan.FromDays(365_000);
        Assert.Equal((ulong)longest.TotalMilliseconds, Operation.Put(default, default, longest).TimeToLiveMs);
        Assert.Equal(0UL, Operation.Put(default, default, longest + TimeSpan.FromMilliseconds(1)).TimeToLiveMs);
        Assert.Throws<ArgumentOutOfRangeException>(() => Operation.Put(default, default, TimeSpan.Zero));
    }

    [Fact]
    public void A_client_distinguishes_expired_sessions_from_new_ones()
    {
        using var server = new ServerState();
        byte[] InNewSession() =>
            WriteBatch.Encode(
                WriteBatch.NewSession(QueryBatch.AppliedIndexOf(server.Query(QueryBatch.EncodeGets([])))),
                1,
                [(1, new Command([], [Operation.Put("k"u8.ToArray(), default)]))]
            );
        byte[] late = InNewSession();
        Assert.False(WriteBatch.IsSessionForgotten(server.Write(late)));
        Assert.True(WriteBatch.IsSessionForgotten(server.Write(late, silentSince: 1)));
        Assert.False(WriteBatch.IsSessionForgotten(server.Write(InNewSession())));
    }

    [Fact]
    public void Slots_are_computed_as_documented() =>
        Gen.Char["{}ab"]
            .Array[0, 12]
            .Select(letters => new string(letters))
            .Sample(key => Assert.Equal(Documented.WireFormat.Slot(key), SlotHash.SlotOf(Bytes(key).Span)), iter: 5000);

    private static ReadOnlyMemory<byte> Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static Command Translate(Documented.Command command) =>
        new(
            [
                .. command.Conditions.Select(c =>
                    c.Kind switch
                    {
                        Documented.ConditionKind.RevisionEquals => Condition.HasRevision(Bytes(c.Key), c.Revision),
                        Documented.ConditionKind.Absent => Condition.IsAbsent(Bytes(c.Key)),
                        Documented.ConditionKind.ValueEquals => Condition.HasValue(Bytes(c.Key), Bytes(c.Value)),
                        _ => Condition.Exists(Bytes(c.Key)),
                    }
                ),
            ],
            [
                .. command.Operations.Select(o =>
                    o.Kind switch
                    {
                        Documented.OperationKind.Put => Operation.Put(
                            Bytes(o.Key),
                            Bytes(o.Value),
                            o.TimeToLiveMs == 0 ? null : TimeSpan.FromMilliseconds(o.TimeToLiveMs)
                        ),
                        Documented.OperationKind.Delete => Operation.Delete(Bytes(o.Key)),
                        _ => Operation.Get(Bytes(o.Key)),
                    }
                ),
            ]
        );

    private static Documented.SeenRecord Translate(LatticeRecord? record) =>
        record is null
            ? default
            : new Documented.SeenRecord(true, record.Revision, (ulong)(record.ExpiresAt?.ToUnixTimeMilliseconds() ?? 0), record.Text);

    private static void AssertSame(IReadOnlyList<Documented.CommandResult> documented, CommandResult[] decoded)
    {
        Assert.Equal(documented.Count, decoded.Length);
        for (int i = 0; i < decoded.Length; i++)
        {
            (Documented.CommandResult expected, CommandResult result) = (documented[i], decoded[i]);
            Assert.Equal((byte)expected.Status, (byte)result.Status);
            Assert.Equal((expected.Revision, expected.Code, expected.Message), (result.Revision, (int)result.Reason, result.Message));
            Assert.Equal(expected.Held, result.Held);
            Assert.Equal(expected.Records, result.Records.Select(Translate));
        }
    }

    /// <summary>One group on a real RocksDB in a temporary folder.</summary>
    private sealed class ServerState : IDisposable
    {
        private readonly TestFolder _folder = new();
        private readonly RocksDbEngine _engine;
        private readonly StateMachine _machine;

        public ServerState()
        {
            _engine = RocksDbEngine.Open(_folder.Path, new RocksDbOptions());
            _machine = new StateMachine(_engine, 7, new StateLimits(), new RecordCache(100));
        }

        public ReadOnlyMemory<byte> Write(byte[] batch, ulong silentSince = 0) =>
            _machine
                .Apply([
                    new Entry(
                        _machine.Applied.Index + 1,
                        1,
                        EntryKind.Command,
                        EntryPayload.Encode(1_000_000, [batch], silentSince: silentSince)
                    ),
                ])[0]
                .BatchResults[0];

        public ReadOnlyMemory<byte> Query(byte[] batch) => _machine.Query(batch);

        public void Dispose()
        {
            _engine.Dispose();
            _folder.Dispose();
        }
    }
}
