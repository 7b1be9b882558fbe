using System.Text;
using Lattice.Core.Catalog;

namespace Lattice.Node.Hosting;

/// <summary>Names of the settings in <c>[security]</c> that protect a node. Nodes store and exchange them, so they never change.</summary>
public static class Protection
{
    public const string Tokens = "tokens_file";
    internal const string ClusterSecret = "cluster_secret_file";
    internal const string Tls = "tls_certificate";
    internal const string ClientCertificates = "client_certificates = \"required\"";
    internal const string Https = "http = \"tls\"";
    internal const string HttpsClientCertificates = "http = \"mutual-tls\"";

    /// <summary>What each status says of an insecure cluster.</summary>
    public const string InsecureNotice =
        "The cluster is insecure: every client that can connect may read, change and delete everything, without a token. "
        + "'lattice cert init' creates credentials.";

    /// <summary>The protections that a cluster remembers. Without one of them, a node may serve its records to anyone.</summary>
    internal static IReadOnlyList<string> Remembered { get; } = [Tokens, Tls];

    /// <summary>Returns the protections that are on.</summary>
    public static string[] Of(SecuritySettings security)
    {
        (string Name, bool IsOn)[] all =
        [
            (Tokens, security.TokensFile.Length > 0),
            (ClusterSecret, security.ClusterSecretFile.Length > 0),
            (Tls, security.Tls is not null),
            (ClientCertificates, security is { Tls: not null, AcceptsClientsWithoutCertificate: false }),
            (Https, security.Http != HttpSecurity.Plain),
            (HttpsClientCertificates, security.Http == HttpSecurity.MutualTls),
        ];
        return [.. all.Where(protection => protection.IsOn).Select(protection => protection.Name)];
    }

    /// <summary>The record of the system group has one name on each line.</summary>
    internal static string[] Decode(SystemValue record) =>
        Encoding.UTF8.GetString(record.Value.Span).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    internal static byte[] Encode(IEnumerable<string> names) => Encoding.UTF8.GetBytes(string.Join('\n', names));
}
