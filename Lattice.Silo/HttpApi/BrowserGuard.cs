using System.Net;
using Lattice.Silo.Configuration;
using Lattice.Silo.Records;
using Microsoft.AspNetCore.Http;

namespace Lattice.Silo.HttpApi;

/// <summary>Keeps web pages away from the records, and the records out of web pages.</summary>
internal sealed class BrowserGuard(NodeSettings settings)
{
    private readonly HashSet<string> _hosts = new(
        [
            "localhost",
            .. settings.Http.HostNames,
            .. new[] { settings.Http.Address, settings.Self.Address, settings.Self.Gateway }.Select(address =>
                HostPort.Parse(address).Host
            ),
        ],
        StringComparer.OrdinalIgnoreCase
    );

    /// <summary>Forbids browsers to show a response, to run it, to embed it in another site, and to keep it.</summary>
    public static void Protect(IHeaderDictionary response)
    {
        response.ContentSecurityPolicy = "default-src 'none'; sandbox";
        response.XContentTypeOptions = "nosniff";
        response["Cross-Origin-Resource-Policy"] = "same-origin";
        response.CacheControl = "no-store";
    }

    /// <summary>Checks a request without a token. A browser sends such a request for any page, also with its client certificate.</summary>
    /// <exception cref="ProblemException">It may be that of a foreign page.</exception>
    public void Check(HttpRequest request)
    {
        // This listener serves no page, so every origin is another one. Images and scripts have no Origin.
        if (request.Headers.Origin.Count > 0 || request.Headers["Sec-Fetch-Site"] is { Count: > 0 } site && site != "none")
        {
            throw new ProblemException(
                StatusCodes.Status403Forbidden,
                "foreign-origin",
                "Web pages may not use this API without a token. Send the request from your server."
            );
        }

        // A foreign site can make its own name resolve to this node. With TLS, the browser would reject the node's certificate.
        string host = request.Host.Host;
        if (settings.Security.Tls is null && host.Length > 0 && !_hosts.Contains(host) && !IPAddress.TryParse(host, out _))
        {
            throw new ProblemException(
                StatusCodes.Status403Forbidden,
                "unknown-host",
                $"The node does not know the host name '{ByteText.Excerpt(host)}'. Add it to [http] hosts, or use an IP address."
            );
        }
    }
}
