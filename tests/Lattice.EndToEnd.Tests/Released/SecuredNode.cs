using Lattice.EndToEnd.Tests.Archives;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Released;

/// <summary>One node with tokens, the HTTP API, the etcd endpoint and an encrypted archive. All its files are in one folder.</summary>
internal sealed class SecuredNode : IDisposable
{
    private readonly string _etcdAddress = $"127.0.0.1:{Ports.Free()}";
    private readonly string _binary;

    public SecuredNode(string binary)
    {
        _binary = binary;
        Directory.CreateDirectory(PathOf("archive"));
        File.AppendAllText(
            Cluster.ConfigurationOf(1),
            $"""
            [security]
            tokens_file = "{PathOf("tokens.json")}"
            operator_token_file = "{TokenFileOf("operator")}"
            cluster_secret_file = "{PathOf("cluster.secret")}"

            [http]
            address = "{ApiAddress}"

            [etcd]
            address = "{_etcdAddress}"

            {ArchiveCommands.Settings(PathOf("archive"), KeyFile)}
            """
        );
    }

    public TestCluster Cluster { get; } = new(nodes: 1, ReleasedData.Settings, name: ReleasedData.ClusterName);

    public string ApiAddress { get; } = $"127.0.0.1:{Ports.Free()}";

    public string Folder => Path.GetDirectoryName(Cluster.DataOf(1))!;

    public string KeyFile => PathOf("archive.key");

    public string Backup => PathOf("backup.enc");

    public string PathOf(string name) => Path.Combine(Folder, name);

    public string TokenFileOf(string token) => PathOf($"{token}.token");

    public void Start()
    {
        Cluster.StartAll(_binary);
        Cluster.WaitUntilHealthy();
    }

    /// <summary>Runs a command as the operator, and returns its output.</summary>
    public string Succeed(string command)
    {
        ProcessResult result = Cluster.RunBinary(_binary, [], command.Split(' '));
        result.AssertSucceeded();
        return result.Output;
    }

    public ProcessResult RunAs(string token, string command) =>
        Cluster.RunBinary(_binary, [], ["--token-file", TokenFileOf(token), .. command.Split(' ')]);

    public ProcessResult Etcdctl(string user, string password, string command) =>
        ProcessResult.OfTool(
            "etcdctl",
            [
                $"--endpoints={_etcdAddress}",
                $"--user={user}:{password}",
                "--dial-timeout=60s",
                "--command-timeout=60s",
                .. command.Split(' '),
            ]
        );

    public void Dispose() => Cluster.Dispose();
}
