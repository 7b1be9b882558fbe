using Lattice.Client;
using Lattice.Core.Catalog;
using Lattice.Embedded.Security;
using Lattice.Grains.Access;
using Lattice.Node.Admission;
using Lattice.Node.Tokens;
using Microsoft.Extensions.Logging.Abstractions;

namespace Lattice.Cluster.Tests.Security;

public sealed class RotationTests
{
    private static readonly DateTimeOffset Now = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Fact]
    public void A_rotated_token_of_a_file_stays_ended_after_later_changes()
    {
        TokenRecord former = Token("operator", "former");
        var rotation = new TokenRotation("operator", AccessToken.HashOf("new"), Hour, ExpiresAt: null);
        ClusterTokens tokens = ClusterTokens.None.WithRotated(rotation.CreateSuccessor(former, Now), rotation.Retire([former], Now), Now)!;

        DateTimeOffset later = Now.AddYears(1);
        tokens = tokens.With(Token("shop", "shop"), later)!.WithRevoked([Token("other", "other")], later)!;

        TokenRecord stored = Assert.Single(ClusterTokens.Decode(tokens.Encode()).All, token => token.Hash == former.Hash);
        Assert.Null(former.RestrictedBy(stored).RefusalAt(Now));
        Assert.Equal(AccessRefusal.TokenExpired, former.RestrictedBy(stored).RefusalAt(later));
    }

    [Fact]
    public void A_revocation_in_a_file_also_ends_the_secret_that_the_cluster_has_rotated_the_token_to()
    {
        using var folder = new TestFolder();
        var file = new TokenFile(folder.File("tokens.json"));
        TokenRecord former = Token("shop", "former");
        var rotation = new TokenRotation("shop", AccessToken.HashOf("new"), Hour, ExpiresAt: null);
        ClusterTokens tokens = ClusterTokens.None.WithRotated(rotation.CreateSuccessor(former, Now), rotation.Retire([former], Now), Now)!;
        var replicated = new SystemValue(1, tokens.With(Token("bank", "bank"), Now)!.Encode());
        file.Add(former, Now);
        file.Revoke("shop", Now);

        var store = new TokenStore(new WatchedTokenFile(file, TimeProvider.System), NullLogger<TokenStore>.Instance, () => replicated);

        Assert.Equal([former.Hash, rotation.Hash], store.RevokedInFileOnly.Select(token => token.Hash));
    }

    [Fact]
    public void A_rotation_keeps_the_lifetime_and_prolongs_no_former_secret()
    {
        using var folder = new TestFolder();
        var file = new TokenFile(folder.File("tokens.json"));
        file.Add(Token("shop", "first") with { ExpiresAt = Now.AddDays(90) }, Now);
        DateTimeOffset rotatedAt = Now.AddDays(89);

        file.Rotate(new TokenRotation("shop", AccessToken.HashOf("second"), TimeSpan.FromDays(7), ExpiresAt: null), rotatedAt);

        Assert.Equal([Now.AddDays(90), rotatedAt.AddDays(90)], file.Read().Select(token => token.ExpiresAt));
        Assert.Equal(rotatedAt.AddDays(90), Assert.Single(CredentialExpiry.OfTokens(file.Read(), rotatedAt)).ExpiresAt);
    }

    [Fact]
    [Full(Part.Security)]
    public async Task Both_secrets_have_the_grants_quotas_and_leases_of_the_token_until_the_former_ends()
    {
        await using TokenCluster cluster = await TokenCluster.StartAsync(nodes: 3);
        LatticeAdminClient admin = cluster.Operator.Administration;
        string first = await cluster.CreateAsync("shop", "write:shop/ read:catalog/", token => token with { QuotaBytes = 1 << 20 });
        await using LatticeClient former = await cluster.ConnectAsync(first);
        ulong lease = await former.GrantLeaseAsync(Hour);

        TokenReply rotated = await admin.RotateTokenAsync(new TokenRotation("shop", AccessToken.HashOf("second"), Hour, null), "test");

        Assert.Equal(1 << 20, rotated.Tokens[0].Token.QuotaBytes);
        await using LatticeClient second = await cluster.ConnectAsync("second");
        Assert.True(await second.RenewLeaseAsync(lease, Hour));
        await Assert.ThrowsAsync<LatticeAccessException>(() => second.GetAsync("billing/card"));
        await former.PutAsync("shop/cart", "");

        Assert.Equal(TokenOutcome.Done, (await admin.UpdateTokenAsync(new TokenChange("shop") { Remove = ["catalog/"] }, "test")).Outcome);
        await Assert.ThrowsAsync<LatticeAccessException>(() => former.GetAsync("catalog/milk"));
        await Assert.ThrowsAsync<LatticeAccessException>(() => second.GetAsync("catalog/milk"));

        await admin.RotateTokenAsync(new TokenRotation("shop", AccessToken.HashOf("third"), TimeSpan.Zero, null), "test");
        foreach (LatticeClient ended in new[] { former, second })
        {
            Assert.Equal(
                AccessRefusal.TokenExpired,
                (await Assert.ThrowsAsync<LatticeAccessException>(() => ended.GetAsync("shop/cart"))).Refusal
            );
        }

        await cluster.Nodes.StopAsync(3);
        Assert.Equal([3], (await admin.RevokeTokenAsync("shop", "test")).UnconfirmedNodes);
        LatticeAdminException revived = await Assert.ThrowsAsync<LatticeAdminException>(() =>
            admin.RotateTokenAsync(new TokenRotation("shop", AccessToken.HashOf("fourth"), Hour, null), "test")
        );
        Assert.Equal(TokenOutcome.NotFound, revived.Outcome);
    }

    private static TokenRecord Token(string name, string secret) =>
        new(name, LatticeRole.Admin, AccessToken.HashOf(secret), Now, null, null);
}
