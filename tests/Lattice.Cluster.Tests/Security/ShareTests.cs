using System.Net;
using System.Text;
using Lattice.Client;
using Lattice.Cluster.Tests.Harness;
using Lattice.Embedded.Connections;
using Lattice.Grains;
using Lattice.Grains.Access;
using Lattice.Grains.Requests;
using Lattice.Node.Admission;
using Lattice.Protocol.Changes;
using Lattice.Protocol.Streams;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;

namespace Lattice.Cluster.Tests.Security;

/// <summary>The token 'shop' takes all that it can of a resource, and 'bank' still gets some.</summary>
[Full(Part.Security)]
public sealed class ShareTests : IAsyncLifetime
{
    private const int MaxConnections = 40;

    private TokenCluster _cluster = null!;
    private string _shop = "";
    private string _bank = "";

    private IPEndPoint Gateway => IPEndPoint.Parse(_cluster.Nodes.Settings(1).Self.Gateway);

    public async Task InitializeAsync()
    {
        _cluster = await TokenCluster.StartAsync(configure: s =>
            s with
            {
                MaxConnections = MaxConnections,
                Cluster = s.Cluster with { Shards = 1 },
            }
        );
        _shop = await _cluster.CreateAsync("shop", "write:shop/");
        _bank = await _cluster.CreateAsync("bank", "write:bank/");
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Connections()
    {
        List<RawConversation> open = [];
        try
        {
            // Each has an address of its own, like the pods of an application.
            while (await TryGreetAsync(_shop, IPAddress.Parse($"127.0.1.{open.Count + 1}")) is { } connection)
            {
                open.Add(connection);
            }

            Assert.InRange(open.Count, MaxConnections / 2 + 1, MaxConnections - (MaxConnections / 10));
            await AssertOrleansClientIsClosedAsync(_shop);
            using IHost orleansOfBank = CreateOrleansClient(_bank);
            await orleansOfBank.StartAsync().WaitAsync(TokenCluster.Timeout);
            using RawConversation? bank = await TryGreetAsync(_bank, IPAddress.Loopback);
            Assert.NotNull(bank);
        }
        finally
        {
            open.ForEach(connection => connection.Dispose());
        }
    }

    [Fact]
    public async Task Sessions()
    {
        int taken = 0;
        while (taken < 100_000 && await AdmitAsync(_shop, Put("shop/cart"), isWrite: true, Served) == ShardStatus.Ok)
        {
            taken++;
        }

        Assert.InRange(taken, 15_000, 30_000);
        Assert.Equal(ShardStatus.Ok, await AdmitAsync(_bank, Put("bank/account"), isWrite: true, Served));

        static byte[] Put(string key) =>
            WriteBatch.Encode(WriteBatch.NewSession(applied: 1), 1, [(1, new Command([], [Operation.Put(Bytes(key), default)]))]);
    }

    [Fact]
    public async Task Queries_that_wait_for_changes()
    {
        var change = new TaskCompletionSource<ShardReply>();

        // The queries start outside of the test's synchronization context. In it, so many continuations hold up the thread pool for
        // seconds, and with it the nodes of the other tests.
        Task<ShardStatus>[] waiting = await Task.Run(() =>
            Enumerable.Range(0, ChangeQuery.MaxWaiting).Select(_ => WatchAsync(_shop, "shop/")).ToArray()
        );
        Task<ShardStatus> ofBank = WatchAsync(_bank, "bank/");

        change.SetResult(await Served(new ShardRequest { Payload = default }));

        Assert.Equal(ChangeQuery.MaxWaiting * 9 / 10, (await Task.WhenAll(waiting)).Count(status => status == ShardStatus.Ok));
        Assert.Equal(ShardStatus.Ok, await ofBank);
        Assert.Equal(ShardStatus.Ok, await WatchAsync(_shop, "shop/"));

        Task<ShardStatus> WatchAsync(string token, string prefix) =>
            AdmitAsync(token, new ChangeQuery(Bytes(prefix), From: 1) { WaitMs = 2000 }.Encode(), isWrite: false, _ => new(change.Task));
    }

    [Fact]
    public async Task Locks_and_the_membership_of_silos_are_kept_under_exhausted_quotas()
    {
        const string Members = "shop/members/production";
        await using LatticeClient shop = await _cluster.ConnectAsync(_shop);
        await using LatticeLock held = await shop.WithPrefix("shop/").LockAsync("job");
        await shop.PutAsync(Members, """{"format":1,"silos":[]}""");
        await _cluster.Operator.Administration.UpdateTokenAsync(new TokenChange("shop") { QuotaBytes = 1, QuotaRequests = 1 }, "test");
        await Eventually.HoldsAsync(
            () => Record.ExceptionAsync(() => shop.PutAsync("shop/cart", "")),
            failure => failure is LatticeQuotaException { Quota: AccessRefusal.BytesQuota },
            TokenCluster.Timeout,
            "the quota of bytes applies"
        );
        await Record.ExceptionAsync(() => shop.GetManyAsync([.. Enumerable.Range(0, 100).Select(n => $"shop/{n}")]));

        Task<Exception?>[] reads = [.. Enumerable.Range(0, 100).Select(n => Record.ExceptionAsync(() => shop.GetAsync($"shop/{n}")))];
        LatticeRecord table = (await shop.GetAsync(Members))!;

        Assert.Contains(await Task.WhenAll(reads), failure => failure is LatticeQuotaException);
        Assert.True((await shop.CompareAndSetAsync(Bytes(Members), Expected.Revision(table.Revision), table.Value)).Succeeded);
        var renewal = new Command([held.Guard], [Operation.Expire(held.Guard.Key, TimeSpan.FromMinutes(1))]);
        Assert.Equal(CommandStatus.Done, (await shop.WithPrefix("shop/").ExecuteAsync(renewal)).Status);
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static ValueTask<ShardReply> Served(ShardRequest request) => new(new ShardReply { Status = ShardStatus.Ok });

    /// <summary>Passes a batch through the node's admission, without a group behind it.</summary>
    private async Task<ShardStatus> AdmitAsync(string token, byte[] batch, bool isWrite, Func<ShardRequest, ValueTask<ShardReply>> execute)
    {
        RequestGate gate = _cluster.Nodes[1].Services.GetRequiredService<RequestGate>();
        var request = new ShardRequest { Payload = batch, TimeoutMs = 30_000 };
        (ShardReply? reply, AccessRefusedException? rejection) = await gate.ServeAsync(
            new ClientIdentity(token, null, "test"),
            1,
            isWrite,
            request,
            execute
        );
        return reply?.Status ?? throw rejection!;
    }

    /// <summary>The client keeps trying, as it does at a full port.</summary>
    private async Task AssertOrleansClientIsClosedAsync(string token)
    {
        ConnectionLog log = _cluster.Nodes[1].Services.GetRequiredService<ConnectionLog>();
        long Closed() => log.CountRefused(NodePort.Clients, Embedded.Connections.RefusalReason.Token);
        long before = Closed();
        using IHost client = CreateOrleansClient(token);
        Task starting = client.StartAsync();
        starting.Ignore();

        await Eventually.HoldsAsync(() => Closed() > before, TokenCluster.Timeout, "its connection is closed");
        Assert.False(starting.IsCompletedSuccessfully);
    }

    private IHost CreateOrleansClient(string token)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.UseOrleansClient(client =>
            client
                .UseStaticClustering(Gateway)
                .Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = ("test", "test"))
                .UseLatticeCredentials(token)
        );
        return builder.Build();
    }

    private async Task<RawConversation?> TryGreetAsync(string token, IPAddress from)
    {
        var connection = new RawConversation(Gateway, from);
        connection.Send(RequestFrame.Greeting(token));
        if (await connection.ReadAsync() is { Reply.Status: ShardStatus.Ok })
        {
            return connection;
        }

        connection.Dispose();
        return null;
    }
}
