using Lattice.Grains.Access;
using Lattice.Node.Admission;
using Lattice.Protocol.Tls;
using Lattice.Silo.Configuration;

namespace Lattice.Embedded.Security;

/// <summary>Validates the files in <c>[security]</c> in the same way as the start of a node.</summary>
internal static class SecurityFileCheck
{
    /// <summary>Returns the configured files with their keys.</summary>
    public static IEnumerable<(string Key, string Path)> Files(SecuritySettings security)
    {
        (string Key, string Path)[] all =
        [
            ("tokens_file", security.TokensFile),
            ("operator_token_file", security.OperatorTokenFile),
            ("cluster_secret_file", security.ClusterSecretFile),
            ("tls_certificate", security.Tls?.CertificateFile ?? ""),
            ("tls_key", security.Tls?.KeyFile ?? ""),
            ("tls_ca", security.Tls?.AuthorityFile ?? ""),
        ];
        return all.Where(f => f.Path.Length > 0).Select(f => ($"security.{f.Key}", f.Path));
    }

    /// <summary>Returns errors in existing files that would prevent a start.</summary>
    public static IEnumerable<string> Errors(SecuritySettings security)
    {
        if (
            security.Tls is { } tls
            && File.Exists(tls.CertificateFile)
            && File.Exists(tls.KeyFile)
            && File.Exists(tls.AuthorityFile)
            && Failure(() => new TlsFiles(tls.CertificateFile, tls.KeyFile, tls.AuthorityFile, _ => { }).RequireAccepted())
                is { } certificate
        )
        {
            yield return $"security.tls_certificate: {certificate}";
        }

        if (File.Exists(security.ClusterSecretFile) && Failure(() => ClusterSecret.Read(security.ClusterSecretFile)) is { } secret)
        {
            yield return $"security.cluster_secret_file: {secret}";
        }

        if (File.Exists(security.TokensFile) && Failure(() => new TokenFile(security.TokensFile).Read()) is { } tokens)
        {
            yield return $"security.tokens_file: {tokens}";
        }
    }

    /// <summary>Returns warnings about missing files, and about certificates and tokens that expire soon.</summary>
    public static IEnumerable<string> Warnings(SecuritySettings security, DateTimeOffset now)
    {
        foreach ((string key, string path) in Files(security).Where(f => !File.Exists(f.Path)))
        {
            yield return $"{key}: {path} does not exist on this " + $"machine{ConsequenceOfMissing(path, security)}.";
        }

        IEnumerable<TokenRecord> tokens = File.Exists(security.TokensFile) ? new TokenFile(security.TokensFile).Read() : [];
        IEnumerable<ExpiringCredential> credentials = CredentialExpiry
            .OfCertificates(TryLoad(security.Tls))
            .Concat(CredentialExpiry.OfTokens(tokens, now));
        foreach (ExpiringCredential credential in CredentialExpiry.Soon(credentials, now))
        {
            yield return $"{CredentialExpiry.Describe(credential, now)}.";
        }
    }

    private static string ConsequenceOfMissing(string path, SecuritySettings security) =>
        path == security.TokensFile ? ", so its node accepts only tokens that the cluster knows"
        : path == security.OperatorTokenFile ? ""
        : ", so its node cannot start here";

    private static TlsMaterial? TryLoad(TlsSettings? tls)
    {
        try
        {
            return tls is null ? null : new TlsFiles(tls.CertificateFile, tls.KeyFile, tls.AuthorityFile, _ => { }).Current;
        }
        catch (TlsFilesException)
        {
            // Missing and invalid files are reported as such.
            return null;
        }
    }

    private static string? Failure(Action read)
    {
        try
        {
            read();
            return null;
        }
        catch (Exception e) when (e is TlsFilesException or ClusterSecretException or TokenFileException)
        {
            return e.Message;
        }
    }
}
