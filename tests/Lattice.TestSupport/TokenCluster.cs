using Lattice.Client;
using Lattice.Embedded.Security;
using Lattice.Grains.Access;
using Lattice.Node.Admission;
using Lattice.Silo.Configuration;

namespace Lattice.TestSupport;

/// <summary>Nodes in this process that require tokens. Their tokens file has only the operator's.</summary>
public sealed class TokenCluster : IAsyncDisposable
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly TestFolder _folder = new();

    private TokenCluster(int nodes, Func<NodeSettings, NodeSettings> configure)
    {
        var file = new TokenFile(_folder.File("tokens.json"));
        OperatorToken = file.Create("operator", LatticeRole.Admin, null, DateTimeOffset.UtcNow);
        Nodes = new InProcessCluster(nodes)
        {
            Configure = cluster => cluster with { SplitBytes = 0 },
            ConfigureNode = s => configure(s with { Security = s.Security with { TokensFile = file.Path } }),
        };
    }

    public InProcessCluster Nodes { get; }

    public string OperatorToken { get; }

    public LatticeClient Operator { get; private set; } = null!;

    public static async Task<TokenCluster> StartAsync(int nodes = 1, Func<NodeSettings, NodeSettings>? configure = null)
    {
        var cluster = new TokenCluster(nodes, configure ?? (static settings => settings));
        await cluster.Nodes.StartAsync();
        await cluster.Nodes.WaitUntilLedAsync();
        cluster.Operator = await cluster.ConnectAsync(cluster.OperatorToken);
        return cluster;
    }

    /// <summary>Creates a token with grants as on the command line, separated by spaces.</summary>
    public async Task<string> CreateAsync(string name, string grants, Func<TokenRecord, TokenRecord>? configure = null)
    {
        string token = AccessToken.Create();
        var record = new TokenRecord(name, LatticeRole.None, AccessToken.HashOf(token), DateTimeOffset.UtcNow, null, null)
        {
            Grants = [.. grants.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(grant => Grant.Parse(grant)!)],
        };
        TokenReply reply = await Operator.Administration.CreateTokenAsync(configure?.Invoke(record) ?? record, "test");
        Assert.True(reply.Outcome == TokenOutcome.Done, reply.Message);
        return token;
    }

    /// <summary>Connects a client to some nodes, or to all.</summary>
    public Task<LatticeClient> ConnectAsync(string token, params int[] nodes) => Nodes.ConnectWithAsync(token, nodes);

    public async ValueTask DisposeAsync()
    {
        await Operator.DisposeAsync();
        await Nodes.DisposeAsync();
        _folder.Dispose();
    }
}
