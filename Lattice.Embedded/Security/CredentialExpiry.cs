using System.Security.Cryptography.X509Certificates;
using Lattice.Grains.Access;
using Lattice.Protocol.Tls;

namespace Lattice.Embedded.Security;

/// <summary>Determines when certificates and tokens expire.</summary>
internal static class CredentialExpiry
{
    /// <summary>Time before the expiry at which warnings start.</summary>
    public static readonly TimeSpan Notice = TimeSpan.FromDays(30);

    /// <summary>Returns the own certificate, its intermediate ones and the authorities.</summary>
    public static IEnumerable<ExpiringCredential> OfCertificates(TlsMaterial? tls)
    {
        IEnumerable<X509Certificate2> own = tls?.Own is { } chain ? [chain.TargetCertificate, .. chain.IntermediateCertificates] : [];
        IEnumerable<X509Certificate2> authorities = tls?.Authorities ?? [];
        return own.Select(certificate => Of("certificate", certificate))
            .Concat(authorities.Select(certificate => Of("authority", certificate)))
            .DistinctBy(c => (c.Name, c.ExpiresAt));
    }

    /// <summary>Returns the valid tokens that have an expiry time. A rotated token has that of its new secret.</summary>
    public static IEnumerable<ExpiringCredential> OfTokens(IEnumerable<TokenRecord> tokens, DateTimeOffset now) =>
        from token in tokens
        where token.RefusalAt(now) is null
        group token by token.Name into secrets
        let newest = secrets.MaxBy(secret => secret.CreatedAt)
        where newest.ExpiresAt is not null
        select new ExpiringCredential("token", newest.Name, newest.ExpiresAt!.Value);

    /// <summary>Returns the credentials that expire soon, ordered by time.</summary>
    public static IEnumerable<ExpiringCredential> Soon(IEnumerable<ExpiringCredential> all, DateTimeOffset now) =>
        all.Where(c => c.ExpiresAt - now < Notice).OrderBy(c => c.ExpiresAt);

    /// <summary>Formats the warning for logs and <c>config validate</c>.</summary>
    public static string Describe(ExpiringCredential credential, DateTimeOffset now) =>
        $"The {credential.Kind} '{credential.Name}' {(credential.ExpiresAt <= now ? "expired" : "expires")} on "
        + FormattableString.Invariant($"{credential.ExpiresAt.UtcDateTime:yyyy-MM-dd HH:mm} UTC. ")
        + (
            credential.Kind == "token"
                ? $"Give it a new secret with 'lattice token rotate {credential.Name}', and distribute that to its users"
                : "New connections are rejected after that. Replace the file; the node need not be restarted"
        );

    private static ExpiringCredential Of(string kind, X509Certificate2 certificate) =>
        new(kind, certificate.Subject, new DateTimeOffset(certificate.NotAfter.ToUniversalTime()));
}
