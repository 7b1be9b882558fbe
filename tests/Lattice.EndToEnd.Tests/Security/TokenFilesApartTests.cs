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
        CopyFileOfFirstNode();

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

    [Fact]
    public async Task Nodes_without_data_reject_the_former_secret_of_the_operator_once_status_names_no_file()
    {
        string former = File.ReadAllText(_files.OperatorTokenFile).Trim();
        CopyFileOfFirstNode();
        _cluster.StartAll();
        _cluster.WaitUntilHealthy(TimeSpan.FromSeconds(60));

        ProcessResult rotated = Run("token", "rotate", "operator", "--keep-former", "0");
        rotated.AssertSucceeded();
        File.WriteAllText(_files.OperatorTokenFile, rotated.Output);

        WaitForStatus(status => status.Contains("on node 2 has a former secret of 'operator'", StringComparison.Ordinal));
        CopyFileOfFirstNode();
        WaitForStatus(status =>
            status.Contains("Healthy", StringComparison.Ordinal) && !status.Contains("Security:", StringComparison.Ordinal)
        );

        foreach (int node in _cluster.Nodes)
        {
            _cluster[node].Kill();
        }
        Directory.Delete(_cluster.DataOf(2), recursive: true);
        _cluster.Start(2);
        WaitForStatus(status => status.Contains("wait for node 1, 3", StringComparison.Ordinal));
        Assert.Equal(AccessRefusal.TokenExpired, await RefusalByAsync(2, former));

        void WaitForStatus(Func<string, bool> holds) => Eventually.Holds(() => Run("status").Output, holds, TimeSpan.FromSeconds(60));
    }

    private void CopyFileOfFirstNode()
    {
        foreach (int node in _cluster.Nodes.Where(n => n != 1))
        {
            File.Copy(_files.PathOf("tokens-1.json"), _files.PathOf($"tokens-{node}.json"), overwrite: true);
        }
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
