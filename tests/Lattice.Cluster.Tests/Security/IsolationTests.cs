using System.Net;
using System.Reflection;
using System.Text;
using System.Text.Json.Nodes;
using Lattice.Client;
using Lattice.Client.Core.Erasures;
using Lattice.Client.Core.Recipes;
using Lattice.Cluster.Tests.Harness;
using Lattice.Cluster.Tests.HttpApi;
using Lattice.Grains;
using Lattice.Grains.Access;
using Lattice.Grains.Requests;
using Lattice.Protocol.Calls;
using Lattice.Protocol.Changes;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Streams;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using OperationKind = Lattice.Grains.Requests.OperationKind;

namespace Lattice.Cluster.Tests.Security;

/// <summary>
/// The token 'shop' tries every operation on the records of 'bank', on every path. An operation without a row fails the test. The etcd
/// endpoint and the data tab have tables of their own.
/// </summary>
[Full(Part.Security)]
public sealed class IsolationTests(IsolationTests.TwoApplications applications) : IClassFixture<IsolationTests.TwoApplications>
{
    // Neither occurs in a request.
    private const string SecretName = "bank/customer-of-the-bank";
    private const string SecretValue = "balance-of-the-bank";

    private static readonly byte[] Key = Bytes("bank/account");
    private static readonly byte[] Own = Bytes("shop/cart");
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly UInt128 OfBank = new(OwnerTag.Of("bank").Mark(7), 7);
    private static readonly UInt128 OfShop = new(OwnerTag.Of("shop").Mark(7), 7);

    private ulong Lease => applications.Lease;

    [Fact]
    public async Task Every_method_of_the_client_is_rejected()
    {
        await using LatticeClient shop = await applications.Cluster.ConnectAsync(applications.Shop);
        ulong ownLease = await shop.GrantLeaseAsync(Hour);
        WatchToken position = await applications.Cluster.Operator.GetWatchTokenAsync(KeyRange.Prefix("bank/"));
        (string Method, Func<Task> Call)[] rows =
        [
            ("GetAsync", () => shop.GetAsync(Key)),
            ("GetAsync", () => shop.GetAsync(Key, ReadConsistency.Local)),
            ("GetAsync", () => shop.GetManyAsync(["shop/cart", "bank/account"])),
            ("PutAsync", () => shop.PutAsync(Key, Own)),
            ("PutAsync", () => shop.PutAsync("catalog/readable", "")),
            ("DeleteAsync", () => shop.DeleteAsync(Key)),
            ("DeleteAsync", () => shop.DeletePrefixAsync("bank/")),
            ("CompareAndSetAsync", () => shop.CompareAndSetAsync(Key, Expected.Absent, Own)),
            ("ExecuteAsync", () => shop.ExecuteAsync(new Command([Condition.Exists(Key)], [Operation.Put(Own, Own)]))),
            ("ExecuteAsync", () => shop.ExecuteAsync(new Command([], [Operation.Put(Own, Own), Operation.Put(Key, Own)]))),
            ("ExecuteAsync", () => shop.ExecuteAsync(new Command([], [Operation.PutWithLease(Own, Own, Lease)]))),
            ("ExecuteAsync", () => shop.ExecuteAsync(new Command([], [Operation.PutWithLease(Key, Own, ownLease)]))),
            ("ExecuteAsync", () => shop.IncrementAsync(Key)),
            ("ExecuteAsync", () => shop.TryLockAsync("bank/lock")),
            ("ScanAsync", () => shop.ScanAsync().ToListAsync().AsTask()),
            ("ScanAsync", () => shop.ScanAsync(Bytes("shop/"), Bytes("shop1"), keysOnly: true).ToListAsync().AsTask()),
            ("ScanPrefixAsync", () => shop.ScanPrefixAsync("bank/").ToListAsync().AsTask()),
            ("ScanPrefixAsync", () => shop.ScanPrefixAsync("shop").ToListAsync().AsTask()),
            ("WatchAsync", () => shop.WatchAsync(KeyRange.Prefix("bank/"), position).FirstAsync().AsTask()),
            ("WatchAsync", () => shop.WatchAsync("").FirstAsync().AsTask()),
            ("GetWatchTokenAsync", () => shop.GetWatchTokenAsync(KeyRange.Prefix("bank/"))),
            ("RenewLeaseAsync", () => shop.RenewLeaseAsync(Lease, Hour)),
            ("RevokeLeaseAsync", () => shop.RevokeLeaseAsync(Lease)),
            ("GetLeaseAsync", () => shop.GetLeaseAsync(Lease)),
            ("Etcd.GetAsync", () => shop.Etcd.GetAsync("bank/account")),
            ("Etcd.ScanPrefixAsync", () => shop.Etcd.ScanPrefixAsync("").ToListAsync().AsTask()),
            ("Etcd.PutAsync", () => shop.Etcd.PutAsync("bank/account", Own)),
            ("Etcd.CompareAndSetAsync", () => shop.Etcd.CompareAndSetAsync("bank/account", 0, Own)),
            ("Etcd.DeleteAsync", () => shop.Etcd.DeleteAsync("bank/account")),
            ("Etcd.CompactAsync", () => shop.Etcd.CompactAsync()),
        ];

        // A new lease is always the caller's own.
        string[] methods = [.. MethodsOf(typeof(ILatticeClient)), .. MethodsOf(typeof(EtcdKeySpace)).Select(name => $"Etcd.{name}")];
        Assert.Equal(["GrantLeaseAsync"], methods.Except(rows.Select(row => row.Method)));
        await Assert.AllAsync(rows, async row =>
            AssertRevealsNothing((await Assert.ThrowsAsync<LatticeAccessException>(row.Call)).Message)
        );
        await AssertUnchangedAsync();
    }

    [Fact]
    public async Task Every_kind_of_request_is_rejected_by_every_node_on_connections_and_by_shard_grains()
    {
        ReadOnlyMemory<byte> lease = SystemKeys.Lease(Lease);
        byte[] decision = TransactionStep.Of(TransactionPhase.Commit, OfShop, [Key], 1).Encode();
        (Enum Kind, byte[] Batch)[] writes =
        [
            (OperationKind.Put, Write(Operation.Put(Key, Own))),
            (OperationKind.Put, Write(Operation.Put(lease, Own, Hour))),
            (OperationKind.Put, Write(Operation.Put(SystemKeys.Attachment(Lease, Own), default))),
            (OperationKind.Put, Write(Operation.Put(SystemKeys.Transaction(OfBank), Own))),
            (OperationKind.Put, Write(Operation.Put(SystemKeys.Transaction(OfShop), decision))),
            (OperationKind.Get, Write(Operation.Get(SystemKeys.Receipt(OwnerTag.Of("bank"), 7)))),
            (OperationKind.Put, Write(Operation.Put(SystemKeys.Barrier, default, Hour))),
            (OperationKind.Delete, Write(Operation.Delete(Key))),
            (OperationKind.Delete, Write(Operation.Delete(SystemKeys.Intent(Key)))),
            (OperationKind.Get, Write(Operation.Get(Key))),
            (OperationKind.Increment, Write(Operation.Increment(Key))),
            (OperationKind.Expire, Write(Operation.Expire(Key, Hour))),
            (ConditionKind.RevisionEquals, If(Condition.HasRevision(Key, 1))),
            (ConditionKind.Absent, If(Condition.IsAbsent(Key))),
            (ConditionKind.ValueEquals, If(Condition.HasValue(Key, Own))),
            (ConditionKind.Exists, If(Condition.Exists(Key))),
            (TransactionPhase.None, If(Condition.Exists(Bytes("{etcd}/head")))),
            (TransactionPhase.Execute, Step(TransactionPhase.Execute, 0, Key)),
            (TransactionPhase.Prepare, Step(TransactionPhase.Prepare, OfShop, Key)),
            (TransactionPhase.Prepare, Step(TransactionPhase.Prepare, OfBank, Own)),
            (
                TransactionPhase.Inspect,
                WriteBatch.Encode([new Command([Condition.Exists(Key)], []) { Step = new(TransactionPhase.Inspect, OfShop, []) }])
            ),
            (TransactionPhase.Commit, Step(TransactionPhase.Commit, OfBank, Own)),
            (TransactionPhase.Abort, Step(TransactionPhase.Abort, OfBank, Own)),
            (TransactionPhase.Decide, Step(TransactionPhase.Decide, OfBank, Own)),
            (TransactionPhase.Decide, Step(TransactionPhase.Decide, OfShop, Key)),
            (
                TransactionPhase.Decide,
                WriteBatch.Encode([new Command([], [Operation.Put(Key, Own)]) { Step = new(TransactionPhase.Decide, OfShop, []) }])
            ),
        ];
        (Enum Kind, byte[] Batch)[] queries =
        [
            (QueryKind.Get, QueryBatch.EncodeGets([Own, Key])),
            (QueryKind.Get, QueryBatch.EncodeGets([SystemKeys.Transaction(OfBank)])),
            (QueryKind.Scan, Scan(default, default)),
            (QueryKind.Scan, Scan(Bytes("shop/"), default)),
            (QueryKind.Scan, Scan(SystemKeys.Start(SystemKind.Lease), SystemKeys.End)),
            (QueryKind.CheckSlots, QueryBatch.EncodeScan(new ScanPage(Bytes("bank/"), Bytes("bank0"), 10, true), slots: 1)),
            (QueryKind.Changes, new ChangeQuery(Bytes("bank/"), 1) { Ranges = [(Key, Own)] }.Encode()),
            (QueryKind.Changes, new ChangeQuery(Bytes("bank/"), 1).Encode()),
            (QueryKind.Changes, new ChangeQuery(Bytes("shop/"), 1) { Ranges = [(Own, default)], WaitMs = 100 }.Encode()),
        ];
        Type[] kinds = [typeof(OperationKind), typeof(ConditionKind), typeof(TransactionPhase), typeof(QueryKind)];
        Assert.Empty(kinds.SelectMany(kind => Enum.GetValues(kind).Cast<Enum>()).Except(writes.Concat(queries).Select(row => row.Kind)));

        foreach (int node in applications.Cluster.Nodes.Nodes)
        {
            using RawConversation connection = await GreetAsync(node);
            using IHost orleans = await StartOrleansClientAsync(node);
            IShardGrain shard = orleans.Services.GetRequiredService<IGrainFactory>().GetGrain<IShardGrain>(1);
            Assert.Equal(ShardStatus.Ok, (await shard.Query(new ShardRequest { Payload = QueryBatch.EncodeGets([]) })).Status);
            await Assert.AllAsync(writes, row => AssertRejectedAsync(row.Batch, shard.Write, RequestKind.Write));
            await Assert.AllAsync(queries, row =>
                AssertRejectedAsync(row.Batch, shard.Query, RequestKind.LinearizableQuery, RequestKind.LocalQuery)
            );
            await orleans.StopAsync();

            async Task AssertRejectedAsync(byte[] batch, Func<ShardRequest, ValueTask<ShardReply>> call, params RequestKind[] requests)
            {
                List<string> messages =
                [
                    (await Assert.ThrowsAsync<AccessRefusedException>(() => call(new() { Payload = batch }).AsTask())).Message,
                ];
                foreach (RequestKind kind in requests)
                {
                    ReplyFrame reply = await AskAsync(connection, kind, batch);
                    Assert.Equal(AccessRefusal.OutsideGrant, reply.Refusal);
                    messages.Add(reply.Reply.Message);
                }

                Assert.All(messages, message => Assert.DoesNotContain("malformed", message, StringComparison.Ordinal));
                Assert.All(messages, AssertRevealsNothing);
            }
        }

        await AssertUnchangedAsync();
    }

    [Fact]
    public async Task Every_route_of_the_HTTP_API_is_rejected_by_every_node()
    {
        WatchToken position = await applications.Cluster.Operator.GetWatchTokenAsync(KeyRange.Prefix("bank/"));
        const string PutOwn = """{"put":{"key":"shop/cart","value":""}}""";
        (string Operation, string Line, string? Body)[] rows =
        [
            ("getRecord", "GET records/bank/account", null),
            ("getRecord", "GET records/YmFuay9hY2NvdW50?encoding=base64", null),
            ("putRecord", "PUT records/bank/account", ""),
            ("putRecord", "PUT records/catalog/readable", ""),
            ("putRecord", $"PUT records/shop/cart?lease={Lease:x}", ""),
            ("deleteRecord", "DELETE records/bank/account", null),
            ("listRecords", "GET records", null),
            ("listRecords", "GET records?prefix=bank/", null),
            ("listRecords", "GET records?prefix=shop", null),
            ("runTransaction", "POST transactions", $$"""{"compare":[{"key":"bank/account","found":true}],"then":[{{PutOwn}}]}"""),
            (
                "runTransaction",
                "POST transactions",
                """{"compare":[{"key":"shop/a","found":true}],"else":[{"get":{"key":"bank/account"}}]}"""
            ),
            ("runTransaction", "POST transactions", $$$"""{"then":[{{{PutOwn}}},{"delete":{"key":"bank/account"}}]}"""),
            ("listRecords", "GET records?from=shop/", null),
            ("watch", "GET watch", null),
            ("watch", "GET watch?key=bank/account", null),
            ("watch", "GET watch?prefix=bank/", null),
            ("watch", $"GET watch?prefix=bank/&after={position}", null),
            ("renewLease", $"POST leases/{Lease:x}/renew?ttl=1", null),
            ("revokeLease", $"DELETE leases/{Lease:x}", null),
        ];

        foreach (int node in applications.Cluster.Nodes.Nodes)
        {
            using var shop = ApiCaller.Of(applications.Cluster.Nodes, node, applications.Shop);
            using var stranger = ApiCaller.Of(applications.Cluster.Nodes, node);
            JsonObject paths = (await stranger.SendAsync("GET openapi.json")).Json["paths"]!.AsObject();
            IEnumerable<string?> operations = paths
                .SelectMany(path => path.Value!.AsObject())
                .Select(m => (string?)m.Value!["operationId"]);

            // A new lease is always the caller's own. A key is never resolved like a path.
            Assert.Equal(["grantLease"], operations.Except(rows.Select(row => row.Operation)));
            Assert.Equal(404, (await shop.SendAsync("GET records/shop/../bank/account")).Status);
            Assert.Equal(403, (await shop.SendAsync("HEAD records/bank/account")).Status);
            (await stranger.SendAsync("POST leases?ttl=1")).AssertNotApplied(401, "unauthenticated");
            await Assert.AllAsync(rows, async row =>
            {
                Answer answer = await shop.SendAsync(row.Line, row.Body);
                answer.AssertNotApplied(403, "forbidden");
                AssertRevealsNothing(answer.Text);
                (await stranger.SendAsync(row.Line, row.Body)).AssertNotApplied(401, "unauthenticated");
            });
        }

        await AssertUnchangedAsync();
    }

    [Fact]
    public async Task Every_call_is_rejected_except_for_the_own_usage()
    {
        using RawConversation connection = await GreetAsync(node: 1);
        object[] calls = [.. typeof(AdminCalls).GetFields().Select(field => field.GetValue(null)!)];
        List<string> accepted = [];
        foreach (string name in calls.Select(call => (string)call.GetType().GetProperty("Name")!.GetValue(call)!))
        {
            ReplyFrame reply = await AskAsync(connection, RequestKind.Call, new CallRequest(name, Bytes("{}")).Encode());
            accepted.AddRange(reply.Refusal is null ? [name] : []);
            Assert.DoesNotContain(
                "bank",
                Encoding.UTF8.GetString(reply.Reply.Payload.Span) + reply.Reply.Message,
                StringComparison.Ordinal
            );
        }

        Assert.Equal([AdminCalls.Usage.Name], accepted);

        // The tests above have rows for three of them. The greeting and the topology have only addresses and slots.
        Assert.Equal(6, Enum.GetValues<RequestKind>().Length);
    }

    [Fact]
    public async Task A_token_erases_only_the_grains_of_its_application()
    {
        await using LatticeClient shop = await applications.Cluster.ConnectAsync(applications.Shop);
        string[] hashes = [ErasedData.OfGrain("bank", "account/1")];

        Assert.NotNull((await IErasingClient.WithdrawAsync(shop, new EraseArguments("bank", hashes))).Refusal);
        Assert.Null((await IErasingClient.WithdrawAsync(shop, new EraseArguments("shop", hashes))).Refusal);
    }

    [Fact]
    public async Task Only_an_administrator_reads_the_journal_of_etcd_which_has_the_hashes_of_passwords()
    {
        string token = await applications.Cluster.CreateAsync("writer", "", record => record with { Role = LatticeRole.Write });
        await using LatticeClient writer = await applications.Cluster.ConnectAsync(token);

        Assert.NotNull(await applications.Cluster.Operator.GetAsync("{etcd}/head"));
        await Assert.ThrowsAsync<LatticeAccessException>(() => writer.GetAsync("{etcd}/head"));
        Assert.Empty(await writer.ScanPrefixAsync("{etcd}/").ToListAsync());
        Assert.Equal(SecretValue, (await writer.GetAsync(SecretName))!.Text);
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static IEnumerable<string> MethodsOf(Type type) =>
        type.GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly).Select(method => method.Name);

    private static byte[] Write(Operation operation) => WriteBatch.Encode([new Command([], [operation])]);

    private static byte[] If(Condition condition) => WriteBatch.Encode([new Command([condition], [])]);

    private static byte[] Step(TransactionPhase phase, UInt128 id, byte[] key) =>
        WriteBatch.Encode([new Command([], []) { Step = new TransactionStep(phase, id, [new KeyRevision(key, 1)]) }]);

    private static byte[] Scan(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to) =>
        QueryBatch.EncodeScan(new ScanPage(from, to, 10, false));

    private static void AssertRevealsNothing(string message) => Assert.DoesNotContain("of-the-bank", message, StringComparison.Ordinal);

    private static async Task<ReplyFrame> AskAsync(RawConversation connection, RequestKind kind, byte[] payload)
    {
        connection.Send(new RequestFrame(1, kind, 1, 30_000, default, payload));
        return (await connection.ReadAsync())!.Value;
    }

    private IPEndPoint GatewayOf(int node) => IPEndPoint.Parse(applications.Cluster.Nodes.Settings(node).Self.Gateway);

    private async Task<RawConversation> GreetAsync(int node)
    {
        var connection = new RawConversation(GatewayOf(node));
        connection.Send(RequestFrame.Greeting(applications.Shop));
        Assert.Null((await connection.ReadAsync())!.Value.Refusal);
        return connection;
    }

    private async Task<IHost> StartOrleansClientAsync(int node)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.UseOrleansClient(client =>
            client
                .UseStaticClustering(GatewayOf(node))
                .Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = ("test", "test"))
                .UseLatticeCredentials(applications.Shop)
        );
        IHost host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private async Task AssertUnchangedAsync()
    {
        LatticeClient all = applications.Cluster.Operator;
        Assert.Equal([SecretValue, SecretValue], await all.ScanPrefixAsync("bank/").Select(found => found.Record.Text).ToListAsync());
        Assert.Empty(await all.ScanPrefixAsync("shop/").ToListAsync());
        Assert.NotNull(await all.GetLeaseAsync(Lease));
        Assert.NotNull(await all.Etcd.GetAsync("bank/account"));
    }

    public sealed class TwoApplications : IAsyncLifetime
    {
        public TokenCluster Cluster { get; private set; } = null!;

        public string Shop { get; private set; } = "";

        public ulong Lease { get; private set; }

        public async Task InitializeAsync()
        {
            Cluster = await TokenCluster.StartAsync(nodes: 3, ApiCaller.SwitchOn());
            Shop = await Cluster.CreateAsync("shop", "write:shop/ read:catalog/ write:locks/{shop/");
            await using LatticeClient bank = await Cluster.ConnectAsync(await Cluster.CreateAsync("bank", "write:bank/"));
            Lease = await bank.GrantLeaseAsync(Hour);
            await bank.ExecuteAsync(
                new Command(
                    [],
                    [Operation.Put(Key, Bytes(SecretValue)), Operation.PutWithLease(Bytes(SecretName), Bytes(SecretValue), Lease)]
                )
            );
            await bank.Etcd.PutAsync("bank/account", Bytes(SecretValue));
        }

        public async Task DisposeAsync() => await Cluster.DisposeAsync();
    }
}
