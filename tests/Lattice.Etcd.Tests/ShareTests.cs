using Etcdserverpb;
using Grpc.Core;
using Lattice.Client;
using Lattice.Etcd.Keys;
using Lattice.Grains;
using Lattice.Grains.Access;
using Lattice.Node.Status;
using Lattice.Silo.Security;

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
