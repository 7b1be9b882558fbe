using System.Net;
using System.Net.Sockets;
using System.Text;
using Authpb;
using Etcdserverpb;
using Grpc.Core;
using Lattice.Client;
using Lattice.Embedded.Security;
using Lattice.Etcd.Keys;
using Lattice.Grains;
using Lattice.Grains.Access;
using Lattice.Node.Admission;
using Lattice.Silo.Status;

namespace Lattice.Etcd.Tests;

/// <summary>One token cannot take the key space or the reads from the others.</summary>
public sealed class ShareTests
{
    private const int QuotaBytes = 2 << 20;

    private static readonly string Large = new('x', 100_000);

    [Theory]
    [Full(Part.Security)]
    [InlineData(500_000L, "its quota of 500,000 bytes", 4)]
    [InlineData(null, "its share of [etcd] quota_mb", 18)]
    public async Task A_token_that_fills_the_history_is_stopped_alone(long? quota, string limit, int accepted)
    {
        using var folder = new TestFolder();
        var tokens = new TokenFile(folder.File("tokens.json"));
        string root = tokens.Create("root", LatticeRole.Admin, null, DateTimeOffset.UtcNow);
        Metadata shop = Add(tokens, "shop", quota);
        Metadata bank = Add(tokens, "bank", quota: null);
        await using EtcdCluster cluster = await EtcdCluster.StartAsync(1, s =>
            s with
            {
                Security = s.Security with { TokensFile = tokens.Path },
                Etcd = s.Etcd with { QuotaBytes = QuotaBytes },
            }
        );
        await using LatticeClient admin = await cluster.Nodes.ConnectWithAsync(root);
        await using LatticeClient gateway = await cluster.Nodes.ConnectWithAsync("shop");

        for (int i = 0; i < accepted; i++)
        {
            await PutAsync("shop/document", shop);
        }

        Assert.Contains(
            $"token 'shop' would exceed {limit}",
            await ErrorOfAsync(() => PutAsync("shop/document", shop)),
            StringComparison.Ordinal
        );
        Exception? throughGateway = await Record.ExceptionAsync(async () =>
        {
            foreach (int _ in Enumerable.Range(0, 3))
            {
                await gateway.Etcd.PutAsync("shop/document", new byte[40_000]);
            }
        });
        Assert.Contains(limit, throughGateway?.Message, StringComparison.Ordinal);
        await PutAsync("bank/account", bank);
        ApplicationUsage usage = (await admin.Administration.UsageAsync()).Applications.Single(application => application.Name == "shop");
        Assert.InRange(usage.EtcdBytes ?? 0, accepted * Large.Length, (accepted + 1) * Large.Length);

        await admin.Etcd.CompactAsync();
        await PutAsync("shop/document", shop);

        while (await Record.ExceptionAsync(() => PutAsync("root/document", [new("token", root)])) is null) { }

        Assert.Contains(ClusterView.Of(await admin.Administration.StatusAsync()).Problems, p =>
            p.Contains("rejects all puts", StringComparison.Ordinal)
        );

        async Task PutAsync(string key, Metadata token) =>
            await cluster[1].Kv.PutAsync(new PutRequest { Key = Bytes(key), Value = Bytes(Large) }, token);
    }

    [Fact]
    [Full(Part.Security)]
    public async Task Users_that_fill_the_key_space_in_turn_leave_room_for_the_next_and_raise_no_alarm()
    {
        await using EtcdCluster cluster = await EtcdCluster.StartAsync(1, s => s with { Etcd = s.Etcd with { QuotaBytes = QuotaBytes } });
        Connection etcd = cluster[1];
        foreach (string name in new[] { "root", "shop", "bank", "mail" })
        {
            var own = new Permission
            {
                PermType = Permission.Types.Type.Readwrite,
                Key = Bytes($"{name}/"),
                RangeEnd = Bytes($"{name}0"),
            };
            await etcd.Auth.UserAddAsync(new AuthUserAddRequest { Name = name, Password = name });
            await etcd.Auth.RoleAddAsync(new AuthRoleAddRequest { Name = name });
            await etcd.Auth.RoleGrantPermissionAsync(new AuthRoleGrantPermissionRequest { Name = name, Perm = own });
            await etcd.Auth.UserGrantRoleAsync(new AuthUserGrantRoleRequest { User = name, Role = name });
        }

        await etcd.Auth.AuthEnableAsync(new AuthEnableRequest());

        foreach ((string name, int bytes) in new[] { ("shop", 100_000), ("bank", 20_000), ("mail", 2_000) })
        {
            Metadata session = [new("token", (await etcd.Auth.AuthenticateAsync(new() { Name = name, Password = name })).Token)];
            var put = new PutRequest { Key = Bytes($"{name}/document"), Value = Bytes(Large[..bytes]) };
            await etcd.Kv.PutAsync(put, session);
            RpcException rejected = await Assert.ThrowsAsync<RpcException>(async () =>
            {
                while (true)
                {
                    await etcd.Kv.PutAsync(put, session);
                }
            });
            Assert.Contains($"user '{name}' would exceed its share", rejected.Status.Detail, StringComparison.Ordinal);
        }
    }

    [Fact]
    [Full(Part.Security)]
    public async Task The_last_connections_are_for_tokens_that_have_few()
    {
        const int MaxConnections = 40;
        using var folder = new TestFolder();
        var tokens = new TokenFile(folder.File("tokens.json"));
        Add(tokens, "shop", quota: null);
        Add(tokens, "bank", quota: null);
        await using EtcdCluster cluster = await EtcdCluster.StartAsync(1, s =>
            s with
            {
                MaxConnections = MaxConnections,
                Security = s.Security with { TokensFile = tokens.Path },
            }
        );
        var endpoint = IPEndPoint.Parse(new Uri(cluster[1].Url).Authority);
        List<Socket> sockets = [];
        try
        {
            int accepted = 0;
            while (await TryReadAsync("shop"))
            {
                accepted++;
            }

            Assert.Equal(MaxConnections - (MaxConnections / 10), accepted);
            Assert.True(await TryReadAsync("bank"));
            sockets.ForEach(socket => socket.Dispose());
            await Eventually.HoldsAsync(() => TryReadAsync("shop"), isRead => isRead, Deadline, "closed connections no longer count");
        }
        finally
        {
            sockets.ForEach(socket => socket.Dispose());
        }

        // Each connection has an address of its own, like the pods of an application.
        async Task<bool> TryReadAsync(string token)
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            sockets.Add(socket);
            socket.Bind(IPEndPoint.Parse($"127.0.1.{1 + (sockets.Count % 250)}"));
            await socket.ConnectAsync(endpoint);
            string body = $$"""{"key":"{{Bytes($"{token}/key").ToBase64()}}"}""";
            string headers = $"Host: node\r\nAuthorization: {token}\r\nContent-Length: {body.Length}\r\n";
            using var reply = new StreamReader(new NetworkStream(socket, ownsSocket: false));
            try
            {
                await socket.SendAsync(Encoding.ASCII.GetBytes($"POST /v3/kv/range HTTP/1.1\r\n{headers}\r\n{body}"));
                return await reply.ReadLineAsync() == "HTTP/1.1 200 OK";
            }
            catch (Exception e) when (e is IOException or SocketException)
            {
                return false;
            }
        }
    }

    [Fact]
    public async Task The_reads_of_one_caller_wait_for_each_other_and_not_those_of_another()
    {
        var turns = new ReadTurns();
        using var release = new ManualResetEventSlim();
        var began = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<bool> first = Task.Run(() => turns.RunAsync("shop", () => began.TrySetResult() && release.Wait(Deadline), default));
        await began.Task;

        Task<bool> second = turns.RunAsync("shop", () => release.IsSet, default);

        Assert.False(await turns.RunAsync("bank", () => release.IsSet, default));
        release.Set();
        Assert.True(await first);
        Assert.True(await second);
    }

    /// <summary>The token's secret is its name.</summary>
    private static Metadata Add(TokenFile tokens, string name, long? quota)
    {
        var token = new TokenRecord(name, LatticeRole.None, AccessToken.HashOf(name), DateTimeOffset.UtcNow, null, null);
        tokens.Add(token with { Grants = [new Grant(LatticeRole.Write, $"{name}/")], QuotaBytes = quota }, DateTimeOffset.UtcNow);
        return [new("token", name)];
    }
}
