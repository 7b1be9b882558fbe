using System.Net;
using System.Security.Cryptography.X509Certificates;
using Lattice.Protocol.Tls;

namespace Lattice.Cli.Certificates;

/// <summary>The node or client that a certificate names.</summary>
/// <param name="Name">The common name.</param>
/// <param name="Addresses">Host names and IP addresses at which a node is reached; empty for a client.</param>
internal sealed record CertificateHolder(string Name, IReadOnlyList<string> Addresses)
{
    // The chart can grow to this many nodes without a new certificate.
    private const int NamedPods = 9;

    private static readonly string[] Loopback = ["localhost", "127.0.0.1"];

    public bool IsNode => Addresses.Count > 0;

    /// <summary>The addresses of a host besides its own ones.</summary>
    public IEnumerable<string> Aliases => Addresses.Except([Name, .. Loopback], StringComparer.OrdinalIgnoreCase);

    public static CertificateHolder OfClient(string name) => new(name, []);

    public static CertificateHolder OfHost(string host, IEnumerable<string> aliases) => new(host, [host, .. aliases, .. Loopback]);

    /// <summary>All pods of a release. Most clients reject a wildcard before a single label, so the short names are listed.</summary>
    public static CertificateHolder OfPods(string release, string space, IEnumerable<string> aliases)
    {
        string[] domains = [$"{release}.{space}", $"{release}.{space}.svc", $"{release}.{space}.svc.cluster.local"];
        IEnumerable<string> pods = Enumerable.Range(0, NamedPods).Select(pod => $"{release}-{pod}.{release}");
        return new(release, [release, .. pods, .. domains, .. domains.Select(domain => $"*.{domain}"), .. aliases, .. Loopback]);
    }

    /// <summary>Returns the holder of an existing certificate, for its renewal.</summary>
    public static CertificateHolder Of(X509Certificate2 certificate)
    {
        IEnumerable<string> addresses = certificate
            .Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(names => names.EnumerateDnsNames().Concat(names.EnumerateIPAddresses().Select(address => address.ToString())));
        return new(
            PeerCertificate.CommonNameOf(certificate) ?? certificate.Subject,
            PeerCertificate.IsOfNode(certificate) ? [.. addresses] : []
        );
    }

    public X509Extension EncodeAddresses()
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (string address in Addresses.Distinct(StringComparer.OrdinalIgnoreCase))
        {
            if (IPAddress.TryParse(address, out IPAddress? literal))
            {
                names.AddIpAddress(literal);
            }
            else
            {
                names.AddDnsName(address);
            }
        }

        return names.Build();
    }
}
