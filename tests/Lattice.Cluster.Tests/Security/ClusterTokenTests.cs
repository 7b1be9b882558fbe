using Lattice.Client;
using Lattice.Embedded.Security;
using Lattice.Grains.Access;
using Lattice.Node.Admission;
using Lattice.Node.Tokens;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Cluster.Tests.Security;

/// <summary>Access tokens are replicated. Each node has its own tokens file, as on three hosts.</summary>
public sealed class ClusterTokenTests : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly TestFolder _folder = new();
    private readonly InProcessCluster _cluster = new();
    private readonly Dictionary<int, InProcessNode> _nodes = [];

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodes.Values.Select(n => n.DisposeAsync().AsTask()));
        await _cluster.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Tokens_are_created_and_revoked_for_all_nodes_including_stopped_ones()
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        TokenFile first = FileOf(1);
        string operatorToken = first.Create("operator", LatticeRole.Admin, expires: null, now);
        string former = first.Create("former", LatticeRole.Write, expires: null, now);
        File.Copy(first.Path, FileOf(2).Path);
        File.Copy(first.Path, FileOf(3).Path);
        await StartAsync(1, 2, 3);
        await using LatticeClient client = await ConnectAsync(operatorToken);

        string shop = AccessToken.Create();
        var created = new TokenRecord("shop", LatticeRole.Write, AccessToken.HashOf(shop), now, ExpiresAt: null, RevokedAt: null);
        Assert.Equal(TokenOutcome.Done, (await client.Administration.CreateTokenAsync(created, "me")).Outcome);
        Assert.All(_nodes.Keys, node => Assert.Null(RefusalBy(node, shop)));
        LatticeAdminException taken = await Assert.ThrowsAsync<LatticeAdminException>(() =>
            client.Administration.CreateTokenAsync(created with { Hash = AccessToken.HashOf("another") }, "me")
        );
        Assert.Equal(TokenOutcome.Refused, taken.Outcome);

        await using (LatticeClient writer = await ConnectAsync(shop))
        {
            LatticeAccessException refused = await Assert.ThrowsAsync<LatticeAccessException>(() =>
                writer.Administration.CreateTokenAsync(created with { Name = "mine", Role = LatticeRole.Admin }, "me")
            );
            Assert.Equal(AccessRefusal.RoleTooLow, refused.Refusal);
        }

        await _nodes[3].DisposeAsync();
        _nodes.Remove(3);
        Assert.Equal(TokenOutcome.Done, (await client.Administration.RevokeTokenAsync("shop", "me")).Outcome);
        Assert.Equal(TokenOutcome.Done, (await client.Administration.RevokeTokenAsync("former", "me")).Outcome);
        Assert.Equal(TokenOutcome.WasRevoked, (await client.Administration.RevokeTokenAsync("former", "me")).Outcome);
        LatticeAdminException unknown = await Assert.ThrowsAsync<LatticeAdminException>(() =>
            client.Administration.RevokeTokenAsync("nobody", "me")
        );
        Assert.Equal(TokenOutcome.NotFound, unknown.Outcome);
        Assert.All(_nodes.Keys, node =>
            Assert.Equal((AccessRefusal.TokenRevoked, AccessRefusal.TokenRevoked), (RefusalBy(node, shop), RefusalBy(node, former)))
        );

        // Its tokens file still lists 'former' as valid.
        await StartAsync(3);
        await Eventually.HoldsAsync(
            () => (RefusalBy(3, shop), RefusalBy(3, former)) == (AccessRefusal.TokenRevoked, AccessRefusal.TokenRevoked),
            Timeout,
            "the node that was off refuses both"
        );
        Assert.Null(RefusalBy(3, operatorToken));
    }

    [Fact]
    public async Task A_token_revoked_in_one_nodes_file_is_refused_by_all_nodes()
    {
        string token = FileOf(1).Create("shop", LatticeRole.Write, expires: null, DateTimeOffset.UtcNow);
        File.Copy(FileOf(1).Path, FileOf(2).Path);
        FileOf(1).Revoke("shop", DateTimeOffset.UtcNow);

        await StartAsync(1, 2, 3);

        await Eventually.HoldsAsync(
            () => RefusalBy(2, token) == AccessRefusal.TokenRevoked,
            Timeout,
            "the node whose file lists the token as valid refuses it"
        );
    }

    [Fact]
    public async Task A_node_that_may_lag_behind_does_not_call_a_token_revoked()
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        string operatorToken = FileOf(1).Create("operator", LatticeRole.Admin, expires: null, now);
        FileOf(1).Create("shop", LatticeRole.Write, expires: null, now);
        await StartAsync(1, 2, 3);
        await using LatticeClient client = await ConnectAsync(operatorToken);
        await client.PutAsync("has", "a leader");
        await client.Administration.RevokeTokenAsync("shop", "me");

        // The others may have created a new token of that name since.
        foreach (int other in (int[])[2, 3])
        {
            await _nodes[other].DisposeAsync();
            _nodes.Remove(other);
        }

        TokenReply reply = await _nodes[1].Services.GetRequiredService<TokenService>().RevokeAsync("shop", "me");

        Assert.Equal(TokenOutcome.Unavailable, reply.Outcome);
    }

    private TokenFile FileOf(int node) => new(_folder.File($"tokens-{node}.json"));

    private AccessRefusal? RefusalBy(int node, string token) =>
        _nodes[node].Services.GetRequiredService<TokenStore>().Find(token) is { } known
            ? known.RefusalAt(DateTimeOffset.UtcNow)
            : AccessRefusal.TokenUnknown;

    private async Task StartAsync(params int[] ids)
    {
        InProcessNode[] started = await Task.WhenAll(
            ids.Select(id =>
                InProcessNode.StartAsync(
                    _cluster.Settings(id) with
                    {
                        Security = new SecuritySettings(FileOf(id).Path, "", "", null, HttpSecurity.Plain),
                    }
                )
            )
        );
        foreach (InProcessNode node in started)
        {
            _nodes[node.Id] = node;
        }
    }

    private Task<LatticeClient> ConnectAsync(string token)
    {
        var options = new LatticeClientOptions
        {
            ClusterName = "test",
            RequestTimeout = Timeout,
            Token = token,
        };
        options.Gateways.Add(_cluster.Settings(1).Self.Gateway);
        return LatticeClient.ConnectAsync(options);
    }
}
