using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Lattice.Embedded.Security;
using Lattice.Grains.Access;
using Lattice.Silo.Configuration;
using static Lattice.Cli.Configuration.HostCredentials;

namespace Lattice.Cli.Certificates;

/// <summary>Writes all files that the nodes of a secured cluster need.</summary>
/// <param name="folder">Where they go.</param>
/// <param name="paths">Where the hosts will have them.</param>
/// <param name="days">Lifetime of the certificates.</param>
/// <param name="aliases">Further names of every node, such as that of a load balancer.</param>
internal sealed class ClusterSetup(SetupFolder folder, LatticePaths paths, int days, IReadOnlyList<string> aliases)
{
    private static readonly string[] SharedFiles = [SecretFile, TokensFile, OperatorTokenFile];

    private readonly DateTimeOffset _now = DateTimeOffset.UtcNow;

    /// <summary>Creates the authority, and a folder for each host.</summary>
    public void CreateHosts(IReadOnlyList<PeerSettings> peers)
    {
        using Authority authority = CreateAuthority();
        string[] hosts = [.. peers.Select(HostOf).Distinct(StringComparer.OrdinalIgnoreCase)];
        string first = folder.FolderOfHost(hosts[0]);
        CreateSharedFiles(first);
        foreach (string host in hosts)
        {
            WriteHost(folder.FolderOfHost(host), authority, CertificateHolder.OfHost(host, aliases), peers, sharedFrom: first);
        }
    }

    /// <summary>Creates the authority, and the files of the secret that all pods of a release mount.</summary>
    public void CreateSecret(string release, string space)
    {
        using Authority authority = CreateAuthority();
        folder.WriteCertificate(folder.Secret, authority.Issue(CertificateHolder.OfPods(release, space, aliases), _now, days));
        CreateSharedFiles(folder.Secret);
    }

    /// <summary>Creates the folder of a further host. Its peers are those of the newest configuration that has the most.</summary>
    /// <returns>The peer with the same id that the new one replaces; null if the id is new.</returns>
    public PeerSettings? AddHost(PeerSettings peer, bool mayReplace)
    {
        using Authority authority = folder.ReadAuthority();
        NodeSettings? existing = folder
            .Hosts.SelectMany(host => Directory.GetFiles(host, "node*.toml"))
            .OrderByDescending(File.GetLastWriteTimeUtc)
            .Select(file => SettingsFile.Load(file, node: null, paths).Settings)
            .MaxBy(settings => settings?.Cluster.Peers.Count ?? 0);
        if (existing is null)
        {
            throw Rejected($"'{folder.Root}' has no host with a valid configuration. The pods of the chart share one certificate.");
        }

        if (Directory.Exists(folder.FolderOfHost(HostOf(peer))))
        {
            throw Rejected($"'{folder.FolderOfHost(HostOf(peer))}' exists. 'lattice cert renew' replaces its certificate.");
        }

        PeerSettings? former = existing.Cluster.Peers.FirstOrDefault(other => other.Id == peer.Id);
        if (former is not null && !mayReplace)
        {
            throw Rejected($"Node {peer.Id} is at {former.Address}. Choose a new id, or add --replace to move the node to this host.");
        }

        PeerSettings[] peers = [.. existing.Cluster.Peers.Where(other => other.Id != peer.Id).Append(peer).OrderBy(other => other.Id)];
        string model = Path.GetDirectoryName(existing.File)!;
        using X509Certificate2 ofModel = SetupFolder.ReadCertificate(model);
        var holder = CertificateHolder.OfHost(HostOf(peer), [.. CertificateHolder.Of(ofModel).Aliases, .. aliases]);
        SetupFolder.CreateWhole(folder.FolderOfHost(holder.Name), draft => WriteHost(draft, authority, holder, peers, sharedFrom: model));
        return former;
    }

    private static CommandFailedException Rejected(string why) => new(ExitCodes.Negative, $"{why} Nothing was written.");

    private Authority CreateAuthority()
    {
        var authority = Authority.Create(_now);
        folder.WriteAuthorities(authority, others: []);
        return authority;
    }

    private void CreateSharedFiles(string holder)
    {
        SetupFolder.Write(Path.Combine(holder, SecretFile), RandomNumberGenerator.GetHexString(64, lowercase: true) + '\n');
        string token = new TokenFile(Path.Combine(holder, TokensFile)).Create("operator", LatticeRole.Admin, expires: null, _now);
        SetupFolder.Write(Path.Combine(holder, OperatorTokenFile), token + '\n');
    }

    private void WriteHost(
        string target,
        Authority authority,
        CertificateHolder holder,
        IReadOnlyList<PeerSettings> peers,
        string sharedFrom
    )
    {
        string host = holder.Name;
        IEnumerable<PeerSettings> own = peers.Where(peer => HostOf(peer).Equals(host, StringComparison.OrdinalIgnoreCase));
        List<(string Name, string Content)> files =
        [
            .. own.Select(peer => ($"node{peer.Id}.toml", Configure(peer, peers))),
            .. SharedFiles.Select(name => (name, File.ReadAllText(Path.Combine(sharedFrom, name)))),
        ];

        folder.WriteCertificate(target, authority.Issue(holder, _now, days));
        files.ForEach(file => SetupFolder.Write(Path.Combine(target, file.Name), file.Content));
    }

    private string Configure(PeerSettings node, IReadOnlyList<PeerSettings> peers)
    {
        Dictionary<string, object> values = ValuesOf(AllIn(paths.ConfigurationDirectory), node.Id, peers);
        string text = SettingsTemplate.Generate(node.Id, peers, membership: null, paths, values);
        if (SettingsFile.Parse(text, $"node{node.Id}.toml", node.Id, paths).Errors is [_, ..] errors)
        {
            throw Rejected($"The configuration would be invalid. Correct the peers:\n{string.Join('\n', errors)}\n");
        }

        return text;
    }
}
