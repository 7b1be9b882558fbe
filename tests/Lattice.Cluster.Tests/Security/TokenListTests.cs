using Lattice.Core.Catalog;
using Lattice.Embedded.Security;
using Lattice.Grains.Access;
using Lattice.Node.Admission;
using Lattice.Node.Tokens;
using Microsoft.Extensions.Logging.Abstractions;

namespace Lattice.Cluster.Tests.Security;

/// <summary>Combines the cluster's replicated token records with a node's tokens file.</summary>
public sealed class TokenListTests : IDisposable
{
    private readonly TestFolder _folder = new();
    private readonly ManualTime _time = new();
    private SystemValue _replicated = SystemValue.None;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Tokens_of_the_file_are_accepted_unless_the_cluster_revoked_them()
    {
        var file = new TokenFile(_folder.File("tokens.json"));
        string shop = file.Create("shop", LatticeRole.Write, expires: null, _time.Now);
        string other = file.Create("other", LatticeRole.Read, expires: null, _time.Now);
        var tokens = new TokenStore(new WatchedTokenFile(file, _time), NullLogger<TokenStore>.Instance, () => _replicated);
        Assert.Null(tokens.Find(shop)!.RefusalAt(_time.Now));

        Replicate(ClusterTokens.None.WithRevoked([tokens.Find(shop)!], _time.Now)!);

        Assert.Equal(AccessRefusal.TokenRevoked, tokens.Find(shop)!.RefusalAt(_time.Now));
        Assert.Null(tokens.Find(other)!.RefusalAt(_time.Now));
    }

    [Fact]
    public void A_record_of_a_newer_format_is_ignored()
    {
        var tokens = new TokenStore(
            new WatchedTokenFile(new TokenFile(_folder.File("tokens.json")), _time),
            NullLogger<TokenStore>.Instance,
            () => _replicated
        );
        Replicate(ClusterTokens.None.With(Token("shop", "known"), _time.Now)!);
        Assert.NotNull(tokens.Find("known"));

        _replicated = new SystemValue(9, """{"version":3}"""u8.ToArray());

        Assert.NotNull(tokens.Find("known"));
    }

    [Fact]
    public void The_longest_token_list_fits_into_a_record_and_revoked_tokens_are_replaced()
    {
        string name = new('n', 60);
        TokenRecord Longest(int i) =>
            Token($"{name}{i}", $"{i}") with
            {
                ExpiresAt = DateTimeOffset.MaxValue,
                RevokedAt = _time.Now.AddTicks(1),
            };
        ClusterTokens full = ClusterTokens
            .None.WithRevoked(Enumerable.Range(0, ClusterTokens.MaxEntries - 1).Select(Longest), _time.Now)!
            .With(Token("valid", "valid"), _time.Now)!;
        IEnumerable<ulong> revisions = Enumerable.Range(0, 2 * TokenLineage.MaxRevisions).Select(i => ulong.MaxValue - (ulong)i);
        Assert.True(new TokenLineage(full, revision: 1).EncodeNext(full, revisions).Length < 1 << 20);
        Assert.Null(full.With(Token("next", "next"), _time.Now));

        ClusterTokens changed = full.WithRevoked([Token("valid", "valid")], _time.Now)!.With(Token("next", "next"), _time.Now)!;

        Assert.Equal(["next"], changed.Created.Select(t => t.Name));
        Assert.Equal(ClusterTokens.MaxEntries - 1, changed.RevokedOfFiles.Count);
    }

    private TokenRecord Token(string name, string text) =>
        new(name, LatticeRole.Write, AccessToken.HashOf(text), _time.Now, ExpiresAt: null, RevokedAt: null);

    private void Replicate(ClusterTokens tokens) => _replicated = new SystemValue(_replicated.Revision + 1, tokens.Encode());
}
