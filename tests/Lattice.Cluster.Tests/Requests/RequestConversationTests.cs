using System.Net;
using System.Text;
using Lattice.Client;
using Lattice.Cluster.Tests.Harness;
using Lattice.Core.Catalog;
using Lattice.Core.Telemetry;
using Lattice.Embedded.Requests;
using Lattice.Embedded.Security;
using Lattice.Grains;
using Lattice.Grains.Access;
using Lattice.Grains.Requests;
using Lattice.Node.Admission;
using Lattice.Node.Verifiers;
using Lattice.Protocol.Calls;
using Lattice.Protocol.Streams;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Cluster.Tests.Requests;

/// <summary>The protocol between clients and a node on request connections, over real sockets.</summary>
public sealed class RequestConversationTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    [Fact]
    public async Task Client_requests_do_not_use_Orleans_calls()
    {
        await using var cluster = new InProcessCluster(nodes: 1);

        // A verifier would activate the grain of its group.
        cluster.ConfigureSilo = silo => silo.Services.Remove(silo.Services.Single(s => s.ImplementationType == typeof(VerifierScheduler)));
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        RequestReceiver receiver = cluster[1].Services.GetRequiredService<RequestReceiver>();
        await using (LatticeClient client = await cluster.ConnectAsync())
        {
            await client.PutAsync("greeting", "hello");
            Assert.Equal("hello", (await client.GetAsync("greeting"))!.Text);
            Assert.Single(await client.ScanPrefixAsync("greet").ToListAsync());

            Assert.Equal(1, receiver.Open);
            SimpleGrainStatistic[] grains = await cluster[1]
                .Services.GetRequiredService<IGrainFactory>()
                .GetGrain<IManagementGrain>(0)
                .GetSimpleGrainStatistics();
            Assert.DoesNotContain(grains, g => g.GrainType.Contains(nameof(ShardGrain), StringComparison.Ordinal));
        }

        await Eventually.HoldsAsync(() => receiver.Open == 0, Timeout, "the node sees that the client is gone");
    }

    [Fact]
    public async Task A_data_client_needs_no_Orleans_connection_and_works_through_another_port()
    {
        InProcessCluster cluster = shared.Cluster;
        using var link = new SlowLink(cluster.Settings(1).Self.Gateway, bytesPerSecond: 1 << 30, hasOtherPort: true);
        var options = new LatticeClientOptions { ClusterName = "test", RequestTimeout = Timeout };
        options.Gateways.Add(link.Address);
        await using LatticeClient client = await LatticeClient.ConnectAsync(options);

        await client.PutAsync("greeting", "hello");
        Assert.Equal("hello", (await client.GetAsync("greeting"))!.Text);
        Assert.NotEmpty(link.FirstBytes);
        Assert.All(link.FirstBytes, beginning => Assert.Equal("LATTICEC", beginning));
    }

    [Fact]
    public async Task Clients_can_neither_read_nor_write_the_system_group()
    {
        InProcessCluster cluster = shared.Cluster;
        IShardGrain system = cluster[1].Services.GetRequiredService<IGrainFactory>().GetGrain<IShardGrain>(0);
        byte[] key = Encoding.UTF8.GetBytes(SystemValue.TokensKey);

        ShardReply read = await system.Query(new ShardRequest { Payload = QueryBatch.EncodeGets([key]) });
        ShardReply written = await system.Write(
            new ShardRequest { Payload = WriteBatch.Encode([new Command([], [Operation.Put(key, key)])]) }
        );

        Assert.Equal((ShardStatus.Malformed, ShardStatus.Malformed), (read.Status, written.Status));
    }

    [Fact]
    public async Task A_client_refuses_to_connect_to_another_cluster()
    {
        InProcessCluster cluster = shared.Cluster;
        var options = new LatticeClientOptions { ClusterName = "another", RequestTimeout = TimeSpan.FromSeconds(1) };
        options.Gateways.Add(cluster.Settings(1).Self.Gateway);

        await Assert.ThrowsAsync<LatticeUnavailableException>(() => LatticeClient.ConnectAsync(options));
    }

    [Fact]
    public async Task An_oversized_request_is_refused_and_the_connection_stays_open()
    {
        InProcessCluster cluster = shared.Cluster;
        await using LatticeClient client = await cluster.ConnectAsync();

        await Assert.ThrowsAsync<LatticeRequestException>(() => client.PutAsync("key"u8.ToArray(), new byte[RequestStream.LongestRequest]));

        await client.PutAsync("key", "value");
        Assert.Equal("value", (await client.GetAsync("key"))!.Text);
    }

    [Fact]
    public async Task Requests_are_answered_and_an_invalid_one_closes_the_connection()
    {
        InProcessCluster cluster = shared.Cluster;
        IPEndPoint gateway = IPEndPoint.Parse(cluster.Settings(1).Self.Gateway);

        using (var raw = new RawConversation(gateway))
        {
            raw.Send(RequestFrame.Greeting(token: null));
            Assert.Equal((0UL, ShardStatus.Ok), Of(await raw.ReadAsync()));
            raw.Send(
                new RequestFrame(
                    5,
                    RequestKind.Write,
                    1,
                    5000,
                    default,
                    WriteBatch.Encode([new Command([], [Operation.Put("key"u8.ToArray(), "value"u8.ToArray())])])
                )
            );
            Assert.Equal((5UL, ShardStatus.Ok), Of(await raw.ReadAsync()));
            raw.Send(new RequestFrame(6, RequestKind.LinearizableQuery, 1, 5000, default, new byte[] { 99 }));
            ReplyFrame refused = (await raw.ReadAsync())!.Value;
            Assert.Equal((6UL, ShardStatus.Ok), Of(refused));
            Assert.Throws<QueryRefusedException>(() => QueryBatch.DecodeGets(refused.Reply.Payload));
            raw.Send(
                new RequestFrame(
                    8,
                    RequestKind.Write,
                    0,
                    5000,
                    default,
                    WriteBatch.Encode([new Command([], [Operation.Put("cluster/level"u8.ToArray(), "99"u8.ToArray())])])
                )
            );
            Assert.Equal((8UL, ShardStatus.Malformed), Of(await raw.ReadAsync()));
            raw.Send(new RequestFrame(7, RequestKind.LocalQuery, 77, 200, default, QueryBatch.EncodeGets(["key"u8.ToArray()])));
            Assert.Equal((7UL, ShardStatus.NoSuchGroup), Of(await raw.ReadAsync()));
            raw.Send(
                new RequestFrame(
                    9,
                    RequestKind.Write,
                    77,
                    5000,
                    default,
                    WriteBatch.Encode([new Command([], [Operation.Put("key"u8.ToArray(), "value"u8.ToArray())])])
                )
            );
            Assert.Equal((9UL, ShardStatus.NoSuchGroup), Of(await raw.ReadAsync()));
            raw.Send(RequestFrame.Greeting(token: null));
            Assert.Null(await raw.ReadAsync());
        }

        using (var raw = new RawConversation(gateway))
        {
            raw.Send(new RequestFrame(1, RequestKind.Write, 1, 5000, default, default));
            Assert.Null(await raw.ReadAsync());
        }

        using (var raw = new RawConversation(gateway))
        {
            raw.Send(RequestFrame.Greeting(token: null));
            Assert.NotNull(await raw.ReadAsync());
            raw.Send(new byte[64]);
            Assert.Null(await raw.ReadAsync());
        }
    }

    [Fact]
    public async Task Invalid_calls_are_rejected_and_the_connection_stays_open()
    {
        InProcessCluster cluster = shared.Cluster;
        using var raw = new RawConversation(IPEndPoint.Parse(cluster.Settings(1).Self.Gateway));
        raw.Send(RequestFrame.Greeting(token: null));
        Assert.NotNull(await raw.ReadAsync());
        (byte[] Payload, string Reason)[] calls =
        [
            ([9], "truncated"),
            (new CallRequest("INodeGrain.Later", "{}"u8.ToArray()).Encode(), "does not support"),
            (new CallRequest("INodeGrain.Stop", "7"u8.ToArray()).Encode(), "arguments"),
            (new CallRequest("INodeGrain.Stop", "{}"u8.ToArray()).Encode(), "arguments"),
            (new CallRequest("INodeGrain.Stop", "null"u8.ToArray()).Encode(), "arguments"),
            (new CallRequest("INodeGrain.Status", new byte[CallRequest.MaxBytes]).Encode(), "at most"),
        ];

        foreach ((byte[] payload, string reason) in calls)
        {
            raw.Send(new RequestFrame(5, RequestKind.Call, 0, 5000, default, payload));
            ReplyFrame reply = (await raw.ReadAsync())!.Value;
            Assert.Equal((5UL, ShardStatus.Malformed), Of(reply));
            Assert.Contains(reason, reply.Reply.Message, StringComparison.Ordinal);
        }

        byte[] status = new CallRequest("INodeGrain.Status", """{"TimeoutMs":500}"""u8.ToArray()).Encode();
        raw.Send(new RequestFrame(6, RequestKind.Call, 0, 5000, default, status));
        Assert.Equal((6UL, ShardStatus.Ok), Of(await raw.ReadAsync()));
    }

    [Fact]
    public async Task A_request_for_the_topology_waits_only_while_the_client_has_the_current_map()
    {
        InProcessCluster cluster = shared.Cluster;
        using var raw = new RawConversation(IPEndPoint.Parse(cluster.Settings(1).Self.Gateway));
        raw.Send(RequestFrame.Greeting(token: null));
        ulong current = MapOf(await raw.ReadAsync());

        raw.Send(
            new RequestFrame(1, RequestKind.Topology, 0, int.MaxValue, default, BitConverter.GetBytes(current)),
            new RequestFrame(2, RequestKind.Topology, 0, int.MaxValue, default, BitConverter.GetBytes(current + 1)),
            new RequestFrame(3, RequestKind.Topology, 0, 0, default, BitConverter.GetBytes(current)),
            new RequestFrame(4, RequestKind.Topology, 0, int.MaxValue, default, new byte[7])
        );

        ReplyFrame?[] replies = [await raw.ReadAsync(), await raw.ReadAsync(), await raw.ReadAsync(), await raw.ReadAsync()];
        Assert.Equal([(2, ShardStatus.Ok), (3, ShardStatus.Ok), (4, ShardStatus.Malformed), (1, ShardStatus.Ok)], replies.Select(Of));
        Assert.Equal([current, current, current], replies.Where(reply => Of(reply).Item1 != 4).Select(MapOf));

        static ulong MapOf(ReplyFrame? reply) => ShardMapHash.Of(NodeGreeting.Decode(reply!.Value.Reply.Payload)!.Topology);
    }

    [Fact]
    public async Task Every_kind_of_request_on_an_open_connection_is_rejected_once_its_token_is_revoked()
    {
        using var folder = new TestFolder();
        var tokens = new TokenFile(folder.File("tokens.json"));
        string token = tokens.Create("shop", LatticeRole.Write, expires: null, DateTimeOffset.UtcNow);
        await using var cluster = new InProcessCluster(nodes: 1)
        {
            ConfigureNode = node => node with { Security = new SecuritySettings(tokens.Path, "", "", null, HttpSecurity.Plain) },
        };
        await cluster.StartAsync();
        using var raw = new RawConversation(IPEndPoint.Parse(cluster.Settings(1).Self.Gateway));
        raw.Send(RequestFrame.Greeting(token));
        Assert.Equal(ShardStatus.Ok, (await raw.ReadAsync())!.Value.Reply.Status);

        tokens.Revoke("shop", DateTimeOffset.UtcNow);
        var store = cluster[1].Services.GetRequiredService<TokenStore>();
        await Eventually.HoldsAsync(() => store.Find(token)?.RevokedAt is not null, Timeout, "the node knows of the revocation");

        byte[] call = new CallRequest("INodeGrain.Status", """{"TimeoutMs":500}"""u8.ToArray()).Encode();
        foreach (RequestKind kind in Enum.GetValues<RequestKind>().Except([RequestKind.Greeting]))
        {
            raw.Send(new RequestFrame(1, kind, 1, 5000, default, kind == RequestKind.Call ? call : new byte[8]));
            Assert.Equal((kind, AccessRefusal.TokenRevoked), (kind, (await raw.ReadAsync())!.Value.Refusal));
        }
    }

    [Fact]
    public async Task Few_replies_are_computed_for_a_client_that_does_not_read_them()
    {
        InProcessCluster cluster = shared.Cluster;
        byte[] key = "large"u8.ToArray();
        await using (LatticeClient client = await cluster.ConnectAsync())
        {
            await client.PutAsync(key, new byte[1_000_000]);
        }

        const int requests = 500;
        RequestTally tally = cluster[1].Services.GetRequiredService<RequestTally>();
        long before = ReadsOf(tally);
        using var raw = new RawConversation(IPEndPoint.Parse(cluster.Settings(1).Self.Gateway));
        raw.Send(RequestFrame.Greeting(token: null));
        Assert.NotNull(await raw.ReadAsync());
        for (uint group = 1; group <= 4; group++)
        {
            raw.Send(new RequestFrame(group, RequestKind.LinearizableQuery, group, 5000, default, QueryBatch.EncodeGets([key])));
        }

        uint holder = 0;
        for (int i = 0; i < 4; i++)
        {
            ReplyFrame reply = (await raw.ReadAsync())!.Value;
            holder = reply.Reply.Payload.Length > 1_000_000 ? (uint)reply.Id : holder;
        }

        for (ulong id = 1; id <= requests; id++)
        {
            raw.Send(new RequestFrame(id, RequestKind.LinearizableQuery, holder, 5000, default, QueryBatch.EncodeGets([key])));
        }

        Assert.NotEqual(0U, holder);
        // Four were answered before. How many more fit until the connection is full depends on how fast each is answered.
        await Eventually.HoldsAsync(() => Task.FromResult(ReadsOf(tally) - before), made => made > 4, Timeout, "the first are answered");

        // The group answers in order: once it has answered later requests of another client, it has answered all that it accepted.
        const int Later = 20;
        await using LatticeClient other = await cluster.ConnectAsync();
        for (int i = 0; i < Later; i++)
        {
            Assert.Null(await other.GetAsync("{large}/in the same group"));
        }

        Assert.InRange(ReadsOf(tally) - before - Later, 5, 150);
        for (int i = 0; i < requests; i++)
        {
            Assert.Equal(ShardStatus.Ok, (await raw.ReadAsync())!.Value.Reply.Status);
        }
    }

    [Fact]
    public async Task Clients_that_do_not_read_share_one_limit_and_others_are_still_served()
    {
        InProcessCluster cluster = shared.Cluster;
        byte[] key = "large"u8.ToArray();
        await using LatticeClient client = await cluster.ConnectAsync();
        await client.PutAsync(key, new byte[1_000_000]);
        uint group = cluster[1].Host.Catalog.GroupOf(SlotHash.SlotOf(key))!.Value;
        ConnectionMemory memory = cluster[1].Services.GetRequiredService<ConnectionMemory>();
        RawConversation[] deaf =
        [
            .. Enumerable.Range(0, 20).Select(_ => new RawConversation(IPEndPoint.Parse(cluster.Settings(1).Self.Gateway))),
        ];
        var read = new RequestFrame(1, RequestKind.LinearizableQuery, group, 5000, default, QueryBatch.EncodeGets([key]));

        foreach (RawConversation raw in deaf)
        {
            raw.Send([RequestFrame.Greeting(token: null), .. Enumerable.Repeat(read, 100)]);
        }

        await Eventually.HoldsAsync(() => memory.Bytes > 60 << 20, Timeout, "replies pile up");
        for (int i = 0; i < 50; i++)
        {
            Assert.NotNull(await client.GetAsync(key));
            Assert.InRange(memory.Bytes, 0, 128 << 20);
        }

        Array.ForEach(deaf, raw => raw.Dispose());
        await Eventually.HoldsAsync(() => memory.Bytes == 0, Timeout, "the memory is released");
    }

    [Fact]
    public async Task Above_the_limit_of_the_node_the_connection_that_holds_the_most_is_closed()
    {
        var memory = new ConnectionMemory(scarceBytes: 10, maxBytes: 100);
        var closed = new TaskCompletionSource<string>();
        using ConnectionMemory.Account large = memory.Open(() => closed.SetResult("large")),
            small = memory.Open(() => closed.SetResult("small"));

        large.Add(90);
        small.Add(20);
        large.Add(-90);

        Assert.Equal("large", await closed.Task.WaitAsync(Timeout));
        Assert.Equal(20, memory.Bytes);
    }

    private static long ReadsOf(RequestTally tally)
    {
        var totals = new RequestTotals();
        tally.CopyTo(totals);
        return totals.Reads;
    }

    private static (ulong, ShardStatus) Of(ReplyFrame? reply) => (reply!.Value.Id, reply.Value.Reply.Status);
}
