using Lattice.Node.Settings;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Configuration;

/// <summary>The files of <c>lattice cert</c> on a host, and the settings that make a node use them.</summary>
internal static class HostCredentials
{
    public const string SecretFile = "cluster.secret";
    public const string TokensFile = "tokens.json";
    public const string OperatorTokenFile = "operator.token";
    public const string CertificateFile = "tls.crt";
    public const string KeyFile = "tls.key";
    public const string AuthorityFile = "ca.crt";

    private const int FirstMetricsPort = 9001;
    private const int FirstHealthPort = 9101;

    /// <summary>Returns <c>[security]</c> for a host that has all files in a folder.</summary>
    public static SecuritySettings AllIn(string folder) =>
        new(
            Path.Combine(folder, TokensFile),
            Path.Combine(folder, OperatorTokenFile),
            Path.Combine(folder, SecretFile),
            new TlsSettings(Path.Combine(folder, CertificateFile), Path.Combine(folder, KeyFile), Path.Combine(folder, AuthorityFile)),
            HttpSecurity.Tls
        );

    /// <summary>Returns <c>[security]</c> for the files that a folder has; null unless they protect all ports.</summary>
    public static SecuritySettings? FindIn(string folder)
    {
        SecuritySettings all = AllIn(folder);
        bool hasTokens = File.Exists(all.TokensFile) || File.Exists(all.OperatorTokenFile);
        bool hasSecret = File.Exists(all.ClusterSecretFile);

        // With a part of the files, the node names the missing ones. Without TLS, it would not connect to the other nodes.
        bool hasTls = File.Exists(all.Tls!.CertificateFile) || File.Exists(all.Tls.KeyFile) || File.Exists(all.Tls.AuthorityFile);
        if (!hasTokens || !(hasSecret || hasTls))
        {
            return null;
        }

        return all with
        {
            OperatorTokenFile = File.Exists(all.OperatorTokenFile) ? all.OperatorTokenFile : "",
            ClusterSecretFile = hasSecret ? all.ClusterSecretFile : "",
            Tls = hasTls ? all.Tls : null,
            Http = hasTls ? HttpSecurity.Tls : HttpSecurity.Plain,
        };
    }

    /// <summary>Returns the settings of a node that differ from the defaults, by their full names.</summary>
    public static Dictionary<string, object> ValuesOf(SecuritySettings security, int node, IReadOnlyList<PeerSettings> peers)
    {
        (string Name, string? Text)[] texts =
        [
            ("security.tokens_file", security.TokensFile),
            ("security.operator_token_file", security.OperatorTokenFile),
            ("security.cluster_secret_file", security.ClusterSecretFile),
            ("security.tls_certificate", security.Tls?.CertificateFile),
            ("security.tls_key", security.Tls?.KeyFile),
            ("security.tls_ca", security.Tls?.AuthorityFile),
            ("security.client_certificates", security.AcceptsClientsWithoutCertificate ? "optional" : null),
        ];
        var values = texts.Where(t => t.Text is { Length: > 0 }).ToDictionary(t => t.Name, object (t) => t.Text!, StringComparer.Ordinal);
        if (security.IsInsecure)
        {
            values["security.insecure"] = true;
        }

        if (security.Http != HttpSecurity.Plain)
        {
            values["security.http"] = security.Http == HttpSecurity.MutualTls ? "mutual-tls" : "tls";
            AddAddressesForMonitoring(values, peers.First(peer => peer.Id == node), peers);
        }

        return values;
    }

    public static string HostOf(PeerSettings peer) => HostPort.Parse(peer.Address).Host;

    private static void AddAddressesForMonitoring(Dictionary<string, object> values, PeerSettings node, IReadOnlyList<PeerSettings> peers)
    {
        string host = HostOf(node);
        int placeOnHost = peers
            .TakeWhile(peer => peer != node)
            .Count(peer => HostOf(peer).Equals(host, StringComparison.OrdinalIgnoreCase));
        values["metrics.address"] = HostPort.Format(host, FirstMetricsPort + placeOnHost);
        values["metrics.health_address"] = HostPort.Format(host, FirstHealthPort + placeOnHost);
    }
}
