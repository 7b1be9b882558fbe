using System.Net.Http.Headers;
using System.Text;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using Lattice.Etcd.Hosting;
using Lattice.Etcd.Mvcc;
using Lattice.Etcd.Services;
using Lattice.Etcd.Transport;
using Lattice.Silo.Etcd;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Lattice.Etcd.Tests;

/// <summary>
/// A token and a user for the prefix 'shop/' try every method on the keys and the lease of 'bank/'. A method without a row fails the test.
/// </summary>
[Full(Part.Security)]
public sealed class IsolationTests : IAsyncLifetime, IDisposable
{
    private const string Secret = "of-the-bank";
    private const string Bank = "\"YmFuay9r\""; // bank/k
    private const string Shop = "\"c2hvcC9r\""; // shop/k
    private const string Lease = "77";

    // They reveal no key and no lease, and change only what is the caller's own.
    private static readonly string[] Harmless =
    [
        "auth/authenticate",
        "auth/status",
        "auth/role/list",
        "cluster/member/list",
        "grpc.health.v1.Health/Check",
        "grpc.health.v1.Health/Watch",
        "lease/grant",
        "lease/leases",
        "maintenance/status",
    ];

    private static readonly (string Path, string Body)[] Rows =
    [
        ("kv/range", $$"""{"key":{{Bank}}}"""),
        ("kv/range", $$"""{"key":{{Shop}},"range_end":"AA==","count_only":true}"""),
        ("kv/put", $$"""{"key":{{Bank}}}"""),
        ("kv/put", $$"""{"key":{{Shop}},"lease":{{Lease}}}"""),
        ("kv/deleterange", $$"""{"key":{{Bank}},"range_end":{{Shop}}}"""),
        ("kv/txn", $$"""{"compare":[{"key":{{Bank}}}]}"""),
        ("kv/txn", $$"""{"failure":[{"request_txn":{"success":[{"request_range":{"key":{{Bank}}} }]} }]}"""),
        ("kv/txn", $$"""{"success":[{"request_put":{"key":{{Shop}},"lease":{{Lease}}} }]}"""),
        ("kv/compaction", """{"revision":2}"""),
        ("watch", $$"""{"create_request":{"key":{{Bank}},"start_revision":1} }"""),
        ("watch", """{"create_request":{"range_end":"AA==","start_revision":1} }"""),
        ("lease/revoke", $$"""{"ID":{{Lease}}}"""),
        ("lease/timetolive", $$"""{"ID":{{Lease}},"keys":true}"""),
        ("lease/keepalive", $$"""{"ID":{{Lease}}}"""),
        ("lock/lock", $$"""{"name":{{Bank}}}"""),
        ("lock/lock", $$"""{"name":{{Shop}},"lease":{{Lease}}}"""),
        ("lock/unlock", $$"""{"key":{{Bank}}}"""),
        ("election/campaign", $$"""{"name":{{Bank}}}"""),
        ("election/proclaim", $$"""{"leader":{"key":{{Bank}},"rev":2} }"""),
        ("election/leader", """{"name":"YmFuaw=="}"""),
        ("election/observe", """{"name":"YmFuaw=="}"""),
        ("election/resign", $$"""{"leader":{"key":{{Bank}},"rev":2} }"""),
        ("maintenance/alarm", """{"action":1,"alarm":1}"""),
        ("auth/user/get", """{"name":"bank"}"""),
        ("auth/role/get", """{"role":"root"}"""),
        .. "defragment hash hashkv snapshot transfer-leadership".Split(' ').Select(method => ($"maintenance/{method}", "{}")),
        .. "add remove update promote".Split(' ').Select(method => ($"cluster/member/{method}", "{}")),
        .. "enable disable".Split(' ').Select(method => ($"auth/{method}", "{}")),
        .. "add delete changepw grant revoke list".Split(' ').Select(method => ($"auth/user/{method}", "{}")),
        .. "add delete grant revoke".Split(' ').Select(method => ($"auth/role/{method}", "{}")),
    ];

    private readonly HttpClient _http = new() { Timeout = Deadline };
    private readonly Connection[] _nodes = [.. Enumerable.Range(0, 3).Select(_ => new Connection($"http://127.0.0.1:{Ports.Free()}"))];
    private TokenCluster _cluster = null!;

    public async Task InitializeAsync() =>
        _cluster = await TokenCluster.StartAsync(3, s =>
            s with
            {
                Etcd = s.Etcd with { Address = new Uri(_nodes[s.Node - 1].Url).Authority, RequestTimeout = Deadline },
            }
        );

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    public void Dispose()
    {
        _http.Dispose();
        Array.ForEach(_nodes, node => node.Dispose());
    }

    [Fact]
    public async Task Every_method_is_rejected_by_every_node()
    {
        Metadata bank = [new("token", await _cluster.CreateAsync("bank", "write:bank/"))];
        await _nodes[0].Leases.LeaseGrantAsync(new LeaseGrantRequest { ID = 77, TTL = 3600 }, bank);
        await _nodes[0]
            .Kv.PutAsync(
                new PutRequest
                {
                    Key = Bytes("bank/k"),
                    Value = Bytes(Secret),
                    Lease = 77,
                },
                bank
            );
        string[] tokens = [await _cluster.CreateAsync("shop", "write:shop/"), await AddUserAsync()];
        var methods = new MethodList();
        IServiceProvider services = _cluster.Nodes[1].Services;
        var administration = ActivatorUtilities.CreateInstance<EtcdAdministration>(services, new EtcdPort(services));
        EtcdServer.AddMethods(methods, null!, new Gatekeeper(null!, administration));

        Assert.Equal(Harmless.Order(), methods.Paths.Except(Rows.Select(row => row.Path)).Order());
        foreach ((Connection node, string token) in _nodes.SelectMany(node => tokens.Select(token => (node, token))))
        {
            await Assert.AllAsync(Rows, async row =>
                Assert.Contains("permission denied", await PostAsync(node, token, row.Path, row.Body), StringComparison.Ordinal)
            );
            Assert.Empty((await node.Leases.LeaseLeasesAsync(new LeaseLeasesRequest(), [new("token", token)])).Leases);
            Assert.Contains("revision", await PostAsync(node, token, "kv/range", $$"""{"key":{{Shop}}}"""), StringComparison.Ordinal);
        }

        RangeResponse after = await _nodes[0].Kv.RangeAsync(new RangeRequest { Key = Bytes("bank/k") }, bank);
        Assert.Equal((2, Secret), (after.Header.Revision, after.Kvs[0].Value.ToStringUtf8()));
        Assert.Equal([77], (await _nodes[1].Leases.LeaseLeasesAsync(new LeaseLeasesRequest(), bank)).Leases.Select(lease => lease.ID));
    }

    [Fact]
    public async Task A_removed_permission_cancels_only_its_watchers_and_a_new_password_ends_the_session()
    {
        Metadata user = [new("token", await AddUserAsync())];
        await RootAsync("role grant-permission shop read catalog/ --prefix");
        using var watch = await _nodes[2].WatchAsync(new WatchCreateRequest { Key = Bytes("catalog/k") }, user);
        await watch.RequestStream.WriteAsync(new WatchRequest { CreateRequest = new() { Key = Bytes("shop/k") } });
        Assert.False((await watch.ResponseStream.NextAsync()).Canceled);

        await RootAsync("role revoke-permission shop catalog/ --prefix");
        await RootAsync("put catalog/k hidden");
        await RootAsync("put shop/k shown");

        Assert.Contains("permission denied", (await watch.ResponseStream.NextAsync()).CancelReason, StringComparison.Ordinal);
        Assert.Equal("shown", (await watch.ResponseStream.NextAsync()).Events[0].Kv.Value.ToStringUtf8());
        await Tool.EtcdctlAsync(
            _nodes[0].Url,
            $"--user root:{_cluster.OperatorToken} user passwd shop --interactive=false",
            input: "new\n"
        );
        Assert.Equal(
            "etcdserver: invalid auth token",
            await ErrorOfAsync(async () => await _nodes[1].Kv.PutAsync(new() { Key = Bytes("shop/k") }, user))
        );
        Assert.Equal("etcdserver: invalid auth token", await ErrorOfAsync(watch.ResponseStream.NextAsync));
        await Eventually.HoldsAsync(
            () => _cluster.Operator.Administration.OperationsAsync(),
            history =>
                history.Events.Any(e => e is { Who: "token 'operator'", What: "etcd role revoke-permission shop 'catalog/' 'catalog0'" }),
            Deadline,
            "the change is in the audit trail"
        );
    }

    [Fact]
    public async Task A_restore_brings_back_no_user_password_or_permission_that_was_withdrawn()
    {
        string session = await AddUserAsync();
        foreach (string name in new[] { "deleted", "rotated", "widened" })
        {
            await RootAsync($"user add {name}:password");
        }

        await RootAsync("user grant-role widened shop");
        byte[] backup = await _cluster.Nodes.BackUpAsync(_cluster.OperatorToken);
        await RootAsync("user revoke-role widened shop");
        await RootAsync("user delete deleted");
        await Tool.EtcdctlAsync(
            _nodes[0].Url,
            $"--user root:{_cluster.OperatorToken} user passwd rotated --interactive=false",
            input: "new\n"
        );
        await RootAsync("role revoke-permission shop shop/ --prefix");
        await RootAsync("user grant-role widened root");

        await RestoreWithWithdrawalsOfAsync(node: 3, backup);

        Assert.Equal("operator shop widened", (await RootAsync("user list")).Trim().ReplaceLineEndings(" "));
        Assert.DoesNotContain("shop/", await RootAsync("role get shop"), StringComparison.Ordinal);
        Assert.DoesNotContain("shop", await RootAsync("user get widened"), StringComparison.Ordinal);
        Assert.Contains(
            "permission denied",
            await PostAsync(_nodes[1], session, "kv/range", $$"""{"key":{{Shop}}}"""),
            StringComparison.Ordinal
        );
        Assert.Contains("authentication failed", await LogInAsync("rotated"), StringComparison.Ordinal);
        await RootAsync("user add rotated:password");
        Assert.Contains("token", await LogInAsync("rotated"), StringComparison.Ordinal);

        Task<string> LogInAsync(string user) =>
            PostAsync(_nodes[1], "none", "auth/authenticate", $$"""{"name":"{{user}}","password":"password"}""");
    }

    [Fact]
    public async Task A_restore_brings_back_no_user_whose_deletion_got_no_reply()
    {
        await AddUserAsync();
        byte[] backup = await _cluster.Nodes.BackUpAsync(_cluster.OperatorToken);

        string login = await DeleteUserBehindTheServiceAsync();
        int sequencer = ActivatorUtilities.CreateInstance<EtcdGroup>(_cluster.Nodes[1].Services).Leader;
        await _cluster.Nodes.StopAsync(sequencer);
        await _cluster.Nodes.StartAsync(sequencer);

        await Eventually.HoldsAsync(
            () => _cluster.Nodes.Nodes.All(node => File.ReadAllText(WithdrawalsOf(node)).Contains(login, StringComparison.Ordinal)),
            Deadline,
            "all nodes have saved the withdrawal"
        );
        await RestoreWithWithdrawalsOfAsync(node: 3, backup);
        Assert.Equal("operator", (await RootAsync("user list")).Trim());
    }

    [Fact]
    public async Task The_quota_of_requests_applies_and_lets_deletes_pass()
    {
        Metadata shop = [new("token", await _cluster.CreateAsync("shop", "write:shop/", record => record with { QuotaRequests = 1 }))];

        Exception? failure = await Eventually.HoldsAsync(
            () => Record.ExceptionAsync(async () => await _nodes[0].Kv.PutAsync(new PutRequest { Key = Bytes("shop/k") }, shop)),
            failure => failure is not null,
            Deadline,
            "the quota is reached"
        );

        Assert.Equal(StatusCode.ResourceExhausted, ((RpcException)failure!).StatusCode);
        Assert.Contains("quota of 1 requests", failure.Message, StringComparison.Ordinal);
        Assert.Equal(1, (await _nodes[0].Kv.DeleteRangeAsync(new DeleteRangeRequest { Key = Bytes("shop/k") }, shop)).Deleted);
    }

    private Task<string> RootAsync(string command) => Tool.EtcdctlAsync(_nodes[0].Url, $"--user root:{_cluster.OperatorToken} {command}");

    private string WithdrawalsOf(int node) => Path.Combine(_cluster.Nodes.DataOf(node), "withdrawals");

    /// <summary>Commits the deletion of the only user without the steps that follow the commit. Returns the user's login.</summary>
    private async Task<string> DeleteUserBehindTheServiceAsync()
    {
        var group = new FaultyGroup(ActivatorUtilities.CreateInstance<EtcdGroup>(_cluster.Nodes[1].Services)) { Withdraws = false };
        await using var layer = new EtcdLayer(group, new LayerOptions(1L << 30, 0, Deadline), NullLogger.Instance);
        await layer.Barrier.PassAsync(default);
        Protos.AuthState before = layer.Space.Users!.State;
        var after = new Protos.AuthState(before) { Revision = before.Revision + 1 };
        after.Users.Clear();
        Logins.NoteChange(before, after);
        await layer.ProposeAsync(new Protos.Proposal { Auth = after, AuthRevision = before.Revision }, default);
        return after.EndedLogins[0];
    }

    /// <summary>Restores all nodes. One keeps its withdrawals, as <c>lattice restore</c> does with a node's former data.</summary>
    private async Task RestoreWithWithdrawalsOfAsync(int node, byte[] backup)
    {
        string file = WithdrawalsOf(node);
        byte[] withdrawals = await File.ReadAllBytesAsync(file);
        foreach (int each in _cluster.Nodes.Nodes)
        {
            await _cluster.Nodes.StopAndRestoreAsync(each, backup);
        }

        await File.WriteAllBytesAsync(file, withdrawals);
        await _cluster.Nodes.StartAsync();
        await _cluster.Nodes.WaitUntilLedAsync();
    }

    /// <summary>Returns the token of a session.</summary>
    private async Task<string> AddUserAsync()
    {
        await RootAsync("user add shop:password");
        await RootAsync("role add shop");
        await RootAsync("role grant-permission shop readwrite shop/ --prefix");
        await RootAsync("user grant-role shop shop");
        return (await _nodes[1].Auth.AuthenticateAsync(new AuthenticateRequest { Name = "shop", Password = "password" })).Token;
    }

    /// <summary>Returns the first response.</summary>
    private async Task<string> PostAsync(Connection node, string token, string path, string body)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{node.Url}/v3/{path}")
        {
            Content = new StringContent(body, Encoding.UTF8),
        };
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
        using HttpResponseMessage response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync());
        return await lines.ReadLineAsync().WaitAsync(Deadline) ?? "";
    }

    private sealed class MethodList : IMethodTable
    {
        public List<string> Paths { get; } = [];

        public void Unary<TRequest, TResponse>(Route route, Func<TRequest, Call, Task<TResponse>> handle)
            where TRequest : class, IMessage<TRequest>, new()
            where TResponse : class, IMessage<TResponse>, new() => Paths.Add(route.Paths.FirstOrDefault(route.Name));

        public void Streaming<TRequest, TResponse>(Route route, Func<IAsyncEnumerable<TRequest>, Send<TResponse>, Call, Task> handle)
            where TRequest : class, IMessage<TRequest>, new()
            where TResponse : class, IMessage<TResponse>, new() => Paths.Add(route.Paths.FirstOrDefault(route.Name));
    }
}
