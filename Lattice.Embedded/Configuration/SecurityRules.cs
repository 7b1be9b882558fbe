using System.Net;
using Lattice.Archive.Targets;

namespace Lattice.Silo.Configuration;

/// <summary>Validates <c>[security]</c>, and warns of insecure settings.</summary>
internal static class SecurityRules
{
    public static void Check(SecuritySettings security, Func<string, string> values, Action<string, string> error)
    {
        string[] tls = ["tls_certificate", "tls_key", "tls_ca"];
        if (security.Tls is null && tls.FirstOrDefault(key => values(key).Length > 0) is { } given)
        {
            string missing = tls.First(key => values(key).Length == 0);
            error(
                $"security.{missing}",
                $"missing; {given} alone does not enable TLS. TLS needs a certificate, its key and the certificate authority "
                    + "of all nodes and clients."
            );
        }

        if (security.TokensFile.Length > 0 && security.ClusterSecretFile.Length == 0 && security.Tls is null)
        {
            error(
                "security.cluster_secret_file",
                "missing; with tokens_file alone, any host could connect to the port for nodes as a node, without a token. Set "
                    + "a file with a secret that all nodes share ('openssl rand -hex 32 > /etc/lattice/cluster.secret'), or "
                    + "use TLS."
            );
        }

        if (security is { AcceptsClientsWithoutCertificate: true, TokensFile.Length: 0 })
        {
            error(
                "security.client_certificates",
                "\"optional\" needs tokens_file. Otherwise any client could read, change and administrate everything."
            );
        }

        if (security.Http != HttpSecurity.Plain && security.Tls is null)
        {
            error("security.http", "TLS needs tls_certificate, tls_key and tls_ca.");
        }
    }

    /// <summary>Returns warnings for settings that are valid but probably not intended.</summary>
    public static IEnumerable<string> Warnings(NodeSettings settings)
    {
        SecuritySettings security = settings.Security;
        string gateway = settings.HasGatewayOnAllAddresses
            ? HostPort.Format("0.0.0.0", HostPort.Parse(settings.Self.Gateway).Port)
            : settings.Self.Gateway;
        foreach (
            (string key, string address) in (IEnumerable<(string, string)>)
                [("cluster.peers.address", settings.Self.Address), ("cluster.peers.gateway", gateway)]
        )
        {
            if (IsReachable(address) && security.Tls is null && security.TokensFile.Length == 0)
            {
                yield return $"{key}: other machines can reach {address} without authentication, and can read, change and "
                    + "administrate everything. [security] sets neither tokens nor TLS. Set tokens_file or the tls_ files, or "
                    + "use a loopback address.";
            }
        }

        if (security.AllowsDowngrade)
        {
            yield return "security.allow_downgrade: the node starts even without the tokens or the TLS that its cluster requires. "
                + "Remove this setting when all nodes run with their new settings.";
        }

        if (IsReachable(gateway) && security is { Tls: null, TokensFile.Length: > 0 })
        {
            yield return $"cluster.peers.gateway: tokens and records cross the network to {gateway} unencrypted. "
                + "Set tls_certificate, tls_key and tls_ca in [security].";
        }

        if (TargetAddress.IsBucket(settings.Archive.Target) && settings.Archive.KeyFile.Length == 0)
        {
            yield return "archive.key_file: not set, so everyone who can read the bucket can read all records. Write the output of "
                + "'openssl rand -base64 32' to a file, and name it here on all nodes.";
        }

        (string Key, string Address)[] endpoints = [("etcd.address", settings.Etcd.Address), ("http.address", settings.Http.Address)];
        foreach (
            (string key, string address) in endpoints.Where(e => security.Tls is null && e.Address.Length > 0 && IsReachable(e.Address))
        )
        {
            yield return $"{key}: other machines can reach {address} without "
                + $"{(security.TokensFile.Length == 0 ? "authentication or " : "")}encryption. Set tls_certificate, tls_key and tls_ca in "
                + "[security], or use a loopback address.";
        }

        if (IsReachable(settings.MetricsAddress) && security is { Tls: not null, Http: HttpSecurity.Plain })
        {
            yield return $"metrics.address: {settings.MetricsAddress} is served unencrypted to other machines. Set http = "
                + "\"tls\" or \"mutual-tls\" in [security], or use a loopback address.";
        }
    }

    private static bool IsReachable(string address)
    {
        string host = HostPort.Parse(address).Host;
        return !string.Equals(host, "localhost", StringComparison.OrdinalIgnoreCase)
            && !(IPAddress.TryParse(host, out IPAddress? ip) && IPAddress.IsLoopback(ip));
    }
}
