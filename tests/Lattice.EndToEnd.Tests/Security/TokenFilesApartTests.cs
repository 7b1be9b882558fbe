using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.Grains.Access;

namespace Lattice.EndToEnd.Tests.Security;

/// <summary>Three nodes with separate tokens files, as on three hosts: the files are copied once, before the first start.</summary>
[Full(Part.Security)]
public sealed class TokenFilesApartTests : IDisposable
{
    private readonly SecurityFiles _files = new();
    private readonly TestCluster _cluster;

    public TokenFilesApartTests()
    {
        _cluster = new TestCluster(extra: _files.Tokens);
        foreach (int node in _cluster.Nodes)
        {
            string configuration = _cluster.ConfigurationOf(node);
            File.WriteAllText(
                configuration,
                File.ReadAllText(configuration).Replace(_files.TokensFile, _files.PathOf($"tokens-{node}.json"), StringComparison.Ordinal)
            );
        }

        // The shell creates the operator's token file before the command runs.
        File.WriteAllText(_files.OperatorTokenFile, "");
        File.WriteAllText(_files.OperatorTokenFile, Create("operator", "admin"));
    }

    public void Dispose()
    {
        _cluster.Dispose();
        _files.Dispose();
    }

    [Fact]
    public async Task One_command_creates_or_revokes_a_token_for_all_hosts()
    {
        string former = Create("former", "write");
        foreach (int node in _cluster.Nodes.Where(n => n != 1))
        {
            File.Copy(_files.PathOf("tokens-1.json"), _files.PathOf($"tokens-{node}.json"));
        }

        _cluster.StartAll();
        _cluster.WaitUntilHealthy(TimeSpan.FromSeconds(60));
        await Assert.AllAsync(_cluster.Nodes, async node => Assert.Null(await RefusalByAsync(node, former)));

        Run("token", "revoke", "former").AssertSucceeded();
        await Assert.AllAsync(_cluster.Nodes, async node => Assert.Equal(AccessRefusal.TokenRevoked, await RefusalByAsync(node, former)));

        string shop = Create("shop", "write");
        await Assert.AllAsync(_cluster.Nodes, async node => Assert.Null(await RefusalByAsync(node, shop)));

        // A host that restarts with the earlier file.
        _cluster.Start(2);
        _cluster.WaitUntilHealthy(TimeSpan.FromSeconds(60));
        Assert.Equal(AccessRefusal.TokenRevoked, await RefusalByAsync(2, former));
    }

    private string Create(string name, string role)
    {
        ProcessResult made = Run("token", "create", name, "--role", role);
        made.AssertSucceeded();
        return made.Output.Trim();
    }

    private ProcessResult Run(params string[] arguments) => _cluster.Run([.. arguments, "--config", _cluster.ConfigurationOf(1)]);

    /// <summary>Writes through one node.</summary>
    /// <returns>Why the node rejects the token; null: it accepts it.</returns>
    private async Task<AccessRefusal?> RefusalByAsync(int node, string token)
    {
        var options = new LatticeClientOptions { ClusterName = _cluster.Name, Token = token };
        options.Gateways.Add(_cluster.GatewayOf(node));
        try
        {
            await using LatticeClient client = await LatticeClient.ConnectAsync(options);
            await client.PutAsync("greeting", "hello");
            return null;
        }
        catch (LatticeAccessException e)
        {
            return e.Refusal;
        }
    }
}
