using System.Net;
using Lattice.Embedded.Security;
using Lattice.Node.Settings;
using Lattice.Silo.Configuration;
using Microsoft.AspNetCore.Http;

namespace Lattice.Silo.Security;

/// <summary>
/// Checks the host name of HTTP requests that have no valid token. A foreign site can make its own name resolve to this node, and its
/// page could then read the answers.
/// </summary>
internal sealed class HostNames(NodeSettings settings)
{
    private const int LongestName = 100;

    private readonly HashSet<string> _known = new(
        ["localhost", Dns.GetHostName(), .. settings.Http.HostNames, .. AddressesOf(settings).Select(a => HostPort.Parse(a).Host)],
        StringComparer.OrdinalIgnoreCase
    );

    /// <summary>Returns why a request is refused; null if its host name is accepted.</summary>
    public string? FindRefusal(HttpContext http)
    {
        // With TLS, the browser would reject the node's certificate. Browsers do not use HTTP/2 without TLS.
        if (http.Features.Get<EncryptedConnection>() is not null || HttpProtocol.IsHttp2(http.Request.Protocol))
        {
            return null;
        }

        string host = http.Request.Host.Host;
        if (host.Length == 0 || _known.Contains(host) || IPAddress.TryParse(host, out _))
        {
            return null;
        }

        string shown = host[..Math.Min(host.Length, LongestName)];
        return $"The node does not know the host name '{shown}'. Add it to [http] hosts, or use an IP address.";
    }

    private static IEnumerable<string> AddressesOf(NodeSettings settings)
    {
        string[] all =
        [
            settings.Self.Address,
            settings.Self.Gateway,
            settings.MetricsAddress,
            settings.HealthAddress,
            settings.Http.Address,
            settings.Etcd.Address,
        ];
        return all.Where(address => address.Length > 0);
    }
}
