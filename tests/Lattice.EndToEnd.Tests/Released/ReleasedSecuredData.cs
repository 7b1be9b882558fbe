using System.Security.Cryptography;
using Lattice.EndToEnd.Tests.Archives;

namespace Lattice.EndToEnd.Tests.Released;

/// <summary>
/// The file <c>VERSION-secured.tar.gz</c>, with the folder of a <see cref="SecuredNode"/> that a release has run. Its keys and tokens
/// protect nothing else. The record <c>shop/stage</c> differs between the backup, a moment of the archive, and the node's data.
/// </summary>
internal sealed class ReleasedSecuredData(string version)
{
    public const string EtcdUser = "ada";
    public const string EtcdPassword = "password-of-ada";

    /// <summary>Has a time at which <c>shop/stage</c> was <c>archived</c>.</summary>
    public const string MomentFile = "moment.txt";

    /// <summary>Has a line for each of some commands: the command, a tab, and its output with <c>--json</c>.</summary>
    public const string JsonFile = "json.txt";

    private static readonly string[] JsonCommands = ["token list", "usage", "archive list", "archive verify"];

    private readonly string _file = Path.Combine(ReleasedFiles.Folder, $"{version}-secured.tar.gz");

    public bool Exists => File.Exists(_file);

    public void Unpack(SecuredNode node) => ReleasedFiles.Unpack(_file, node.Folder);

    /// <summary>Creates the file with the release's binary.</summary>
    public void Create()
    {
        using var node = new SecuredNode(new FormerRelease(version).Binary);
        ArchiveCommands.WriteKey(node.KeyFile);
        File.WriteAllText(node.PathOf("cluster.secret"), RandomNumberGenerator.GetHexString(64));

        // Tokens from before the start are in the tokens file. Later ones are in the cluster's state.
        CreateToken(node, "operator", $"--role admin --config {node.Cluster.ConfigurationOf(1)}");
        CreateToken(node, "viewer", $"--allow read:catalog/ --config {node.Cluster.ConfigurationOf(1)}");
        node.Start();

        // The archive has its first snapshot now, so a restore has to replay all that follows.
        node.Cluster.WaitForArchive(DateTimeOffset.UtcNow);
        CreateApplications(node);
        CreateEtcdUser(node);
        WriteStages(node);
        new ReleasedReceipts(node.Folder, node.ApiAddress, File.ReadAllText(node.TokenFileOf("shop"))).Create();

        node.Cluster.WaitForArchive(DateTimeOffset.UtcNow);
        WriteJsonOutputs(node);
        node.Cluster[1].Terminate();
        ReleasedFiles.Pack(_file, node.Folder, ".");
    }

    private static void CreateApplications(SecuredNode node)
    {
        CreateToken(node, "shop", "--allow write:shop/ --allow read:catalog/");
        CreateToken(node, "full", "--allow write:full/ --quota-bytes 10");
        CreateToken(node, "limited", "--allow write:limited/ --quota-requests 1");
        CreateToken(node, "revoked", "--role write");
        node.Succeed("token revoke revoked");
        node.Succeed("put catalog/tea green");
        node.Succeed("put full/record more-than-the-quota");
    }

    private static void CreateEtcdUser(SecuredNode node)
    {
        string token = File.ReadAllText(node.TokenFileOf("operator"));
        string[] commands =
        [
            "role add registry",
            "role grant-permission registry --prefix readwrite registry/",
            $"user add {EtcdUser}:{EtcdPassword}",
            $"user grant-role {EtcdUser} registry",
            "put registry/pod running",
        ];
        foreach (string command in commands)
        {
            node.Etcdctl("operator", token, command).AssertSucceeded();
        }
    }

    private static void WriteStages(SecuredNode node)
    {
        node.Succeed("put shop/stage backed-up");
        node.Succeed($"backup --cluster {node.Backup} --key-file {node.KeyFile}");
        node.Succeed("admin split 1");
        node.Succeed("put shop/stage archived");
        File.WriteAllText(node.PathOf(MomentFile), ArchiveCommands.Text(DateTimeOffset.UtcNow));
        node.Succeed("put shop/stage latest");
    }

    private static void WriteJsonOutputs(SecuredNode node)
    {
        foreach (string command in JsonCommands)
        {
            string output = node.Succeed($"{command} --json").ReplaceLineEndings("");
            File.AppendAllText(node.PathOf(JsonFile), $"{command}\t{output}\n");
        }
    }

    private static void CreateToken(SecuredNode node, string name, string options)
    {
        string token = node.Succeed($"token create {name} {options}");
        File.WriteAllText(node.TokenFileOf(name), token.Trim());
    }
}
