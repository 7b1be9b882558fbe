using Lattice.Embedded.Security;
using Lattice.Grains.Access;
using Lattice.Node.Admission;
using Microsoft.Extensions.Logging.Abstractions;

namespace Lattice.Cluster.Tests.Security;

/// <summary>Tokens files as operators edit, join and copy them.</summary>
public sealed class TokenFileTests : IDisposable
{
    private readonly TestFolder _folder = new();
    private readonly ManualTime _time = new();
    private readonly TokenFile _file;

    public TokenFileTests() => _file = new TokenFile(_folder.File("tokens.json"));

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Revocation_works_for_a_token_that_is_listed_twice()
    {
        string token = _file.Create("shop", LatticeRole.Admin, expires: null, _time.Now);
        var tokens = new TokenStore(new WatchedTokenFile(_file, _time), NullLogger<TokenStore>.Instance);
        Assert.Null(tokens.Find(token)!.RefusalAt(_time.Now));

        string entry = Entry();
        string revoked = entry.Replace("\"shop\",", "\"old\", \"revokedAt\": \"2026-01-01T00:00:00+00:00\",", StringComparison.Ordinal);
        File.WriteAllText(_file.Path, $$"""{ "version": 1, "tokens": [ {{entry}}, {{revoked}} ] }""");
        _time.Now += TimeSpan.FromSeconds(2);

        Assert.Equal(AccessRefusal.TokenRevoked, tokens.Find(token)!.RefusalAt(_time.Now));
    }

    [Fact]
    public void Revoking_a_name_revokes_every_token_of_that_name()
    {
        string one = _file.Create("shop", LatticeRole.Read, expires: null, _time.Now);
        string entry = Entry();
        File.Delete(_file.Path);
        string two = _file.Create("shop", LatticeRole.Read, expires: null, _time.Now);
        File.WriteAllText(_file.Path, $$"""{ "version": 1, "tokens": [ {{entry}}, {{Entry()}} ] }""");

        Assert.True(_file.Revoke("shop", _time.Now));

        var tokens = new TokenStore(new WatchedTokenFile(_file, _time), NullLogger<TokenStore>.Instance);
        Assert.All([one, two], token => Assert.Equal(AccessRefusal.TokenRevoked, tokens.Find(token)!.RefusalAt(_time.Now)));
    }

    [Fact]
    [Full(Part.Linux)]
    [Promise]
    public void A_tokens_file_that_is_a_symbolic_link_stays_a_link()
    {
        var shared = new TokenFile(_folder.File("shared.json"));
        shared.Create("first", LatticeRole.Read, expires: null, _time.Now);
        File.CreateSymbolicLink(_file.Path, shared.Path);

        _file.Create("second", LatticeRole.Read, expires: null, _time.Now);

        Assert.Equal(["first", "second"], shared.Read().Select(t => t.Name));
    }

    /// <summary>The file's only entry as text.</summary>
    private string Entry()
    {
        string text = File.ReadAllText(_file.Path);
        int from = text.IndexOf('[', StringComparison.Ordinal) + 1;
        return text[from..text.IndexOf(']', StringComparison.Ordinal)].Trim();
    }
}
