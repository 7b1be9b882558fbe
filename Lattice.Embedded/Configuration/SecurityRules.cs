using Lattice.Archive.Targets;
using Lattice.Node.Hosting;
using Lattice.Node.Settings;
using Lattice.Silo.Configuration;

namespace Lattice.Embedded.Configuration;

/// <summary>Validates <c>[security]</c>, and warns of insecure settings.</summary>
internal static class SecurityRules
{
    public static void Check(SecuritySettings security, SettingNames names, Func<string, string> values, Action<string, string> error)
    {
        string[] tls = ["tls_certificate", "tls_key", "tls_ca"];
        if (security.Tls is null && tls.FirstOrDefault(key => values(key).Length > 0) is { } given)
        {
            string missing = tls.First(key => values(key).Length == 0);
            error(
                $"security.{missing}",
                $"missing; {names.Key($"security.{given}")} alone does not enable TLS. TLS needs a certificate, its key and the "
                    + "certificate authority of all nodes and clients."
            );
        }

        if (security.TokensFile.Length > 0 && security.ClusterSecretFile.Length == 0 && security.Tls is null)
        {
            error(
                "security.cluster_secret_file",
                $"missing; with {names.Key("security.tokens_file")} alone, any host could connect to the port for nodes as a node, "
                    + "without a token. Set a file with a secret that all nodes share "
                    + "('openssl rand -hex 32 > /etc/lattice/cluster.secret'), or use TLS."
            );
        }

        if (security is { AcceptsClientsWithoutCertificate: true, TokensFile.Length: 0 })
        {
            error(
                "security.client_certificates",
                $"\"optional\" needs {names.Key("security.tokens_file")}. "
                    + "Otherwise any client could read, change and administrate everything."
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
        var names = SettingNames.Of(settings);
        string tls = names.AreOptions ? "Security.TlsCertificate, TlsKey and TlsCa" : "tls_certificate, tls_key and tls_ca in [security]";
        string gateway = Exposure.GatewayOf(settings);
        if (security.IsInsecure)
        {
            yield return $"{names.Full("security.insecure")}: {Protection.InsecureNotice}";
        }
        else if (security.AllowsInsecure)
        {
            yield return $"{names.Full("security.insecure")}: has no effect beside {names.Key("security.tokens_file")}. Remove it.";
        }

        if (security.AllowsDowngrade)
        {
            yield return $"{names.Full("security.allow_downgrade")}: the node starts even without the tokens or the TLS that its "
                + "cluster requires. Remove this setting when all nodes run with their new settings.";
        }

        if (security is { Tls: null, TokensFile.Length: > 0 } && Exposure.IsReachable(gateway))
        {
            yield return $"{names.Full("cluster.peers.gateway")}: tokens and records cross the network to {gateway} unencrypted. "
                + $"Set {tls}.";
        }

        if (TargetAddress.IsBucket(settings.Archive.Target) && settings.Archive.KeyFile.Length == 0)
        {
            yield return $"{names.Full("archive.key_file")}: not set, so everyone who can read the bucket can read all records. "
                + "Write the output of 'openssl rand -base64 32' to a file, and name it here on all nodes.";
        }

        (string Key, string Address)[] endpoints = [("etcd.address", settings.Etcd.Address), ("http.address", settings.Http.Address)];
        foreach ((string key, string address) in endpoints.Where(e => security.Tls is null && Exposure.IsReachable(e.Address)))
        {
            yield return $"{names.Full(key)}: other machines can reach {address} without encryption. Set {tls}, or use a loopback address.";
        }
    }
}
