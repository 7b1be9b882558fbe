using Lattice.Silo.Configuration;
using Lattice.Silo.Security;
using Microsoft.AspNetCore.Http;

namespace Lattice.Silo.HttpApi;

/// <summary>Keeps web pages away from the records, and the records out of web pages.</summary>
internal sealed class BrowserGuard(NodeSettings settings)
{
    private readonly HostNames _hosts = new(settings);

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

        CheckHost(request);
    }

    /// <summary>Checks only the host name, for the routes that have no records.</summary>
    /// <exception cref="ProblemException">It may be that of a foreign page.</exception>
    public void CheckHost(HttpRequest request)
    {
        if (_hosts.FindRefusal(request.HttpContext) is { } refusal)
        {
            throw new ProblemException(StatusCodes.Status403Forbidden, "unknown-host", refusal);
        }
    }
}
