using System.Globalization;
using System.Security.Cryptography.X509Certificates;

namespace Lattice.Protocol.Tls;

/// <summary>Validates the certificate of a peer.</summary>
internal static class PeerCertificate
{
    /// <summary>OID of serverAuth. Only certificates of nodes have it, which distinguishes them from clients.</summary>
    public const string ServerPurpose = "1.3.6.1.5.5.7.3.1";

    /// <summary>OID of clientAuth, which every certificate needs to open a connection.</summary>
    public const string ClientPurpose = "1.3.6.1.5.5.7.3.2";

    private const string CommonName = "2.5.4.3";

    /// <summary>Returns the common name of the subject; null unless it has exactly one.</summary>
    public static string? CommonNameOf(X509Certificate? certificate) =>
        (certificate as X509Certificate2)
            ?.SubjectName.EnumerateRelativeDistinguishedNames()
            .Where(part => !part.HasMultipleElements && part.GetSingleElementType().Value == CommonName)
            .ToArray()
            is [var only]
            ? only.GetSingleElementValue()
            : null;

    /// <summary>Returns why a certificate is rejected; null if it is accepted.</summary>
    public static string? GetRejection(
        X509Certificate? certificate,
        X509Chain? chain,
        bool isTrusted,
        bool mustBeNode,
        string whose = "its certificate"
    )
    {
        if (certificate is null)
        {
            return "it presented no certificate";
        }

        X509Certificate2 shown = certificate as X509Certificate2 ?? new X509Certificate2(certificate);
        string name = $"{whose} '{shown.Subject}'";

        // The name is not checked because nodes are known by their addresses, which change. The cluster's own authority signs a
        // certificate with serverAuth only for nodes.
        if (!isTrusted)
        {
            DateTime now = DateTime.UtcNow;
            return shown.NotAfter.ToUniversalTime() < now ? $"{name} expired on {Day(shown.NotAfter)}"
                : shown.NotBefore.ToUniversalTime() > now ? $"{name} is not valid before {Day(shown.NotBefore)}"
                : $"{name} is not signed by the authority in tls_ca for this purpose "
                    + $"({string.Join(", ", chain?.ChainStatus.Select(s => s.Status) ?? [])})";
        }

        return mustBeNode && !IsOfNode(shown) ? $"{name} is not that of a node: it lacks the purpose serverAuth" : null;
    }

    public static bool IsOfNode(X509Certificate2 certificate)
    {
        foreach (X509Extension extension in certificate.Extensions)
        {
            if (extension is X509EnhancedKeyUsageExtension usage)
            {
                foreach (System.Security.Cryptography.Oid purpose in usage.EnhancedKeyUsages)
                {
                    if (purpose.Value == ServerPurpose)
                    {
                        return true;
                    }
                }
            }
        }

        return false;
    }

    private static string Day(DateTime moment) => moment.ToUniversalTime().ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
}
