using System.Net;
using Lattice.Embedded.Security;
using Lattice.Silo.Configuration;
using Microsoft.AspNetCore.Http;

namespace Lattice.Silo.Page;

/// <summary>Decides whether a request may see records. It needs at least what a client of the gateway needs.</summary>
internal static class DataAccess
{
    /// <summary>Returns the reason to refuse a request; null if only its keys remain to be checked.</summary>
    public static string? Refusal(HttpContext context, NodeSettings settings, bool hasToken)
    {
        // Firewalls and proxies often open this port to more users than the gateway. Only the operator knows.
        if (!settings.ShowsData)
        {
            return "This node shows no records. Set [metrics] show_data = true, and restart it.";
        }

        if (settings.Security is { Tls: not null, AcceptsClientsWithoutCertificate: true } && !IsEncrypted(context))
        {
            return "Clients need TLS to read records, so this page does too. Open it with https://.";
        }

        if (settings.Security is { Tls: not null, AcceptsClientsWithoutCertificate: false })
        {
            return settings.Security.Http == HttpSecurity.MutualTls
                ? null
                : "Clients need a certificate to read records, so this page does too. Set [security] http = \"mutual-tls\".";
        }

        return hasToken || settings.Security.Http == HttpSecurity.MutualTls || IsLocal(context)
            ? null
            : "Without tokens, records are shown only at 127.0.0.1 or localhost on the node's machine. Use tokens, or an SSH tunnel.";
    }

    private static bool IsEncrypted(HttpContext context) => context.Features.Get<EncryptedConnection>() is not null;

    // The host is checked because a foreign site can make its own name resolve to 127.0.0.1 in the operator's browser.
    private static bool IsLocal(HttpContext context) =>
        context.Connection.RemoteIpAddress is { } remote
        && IPAddress.IsLoopback(remote)
        && context.Request.Host.Host is var host
        && (host == "localhost" || (IPAddress.TryParse(host, out IPAddress? named) && IPAddress.IsLoopback(named)))
        && !context.Request.Headers.ContainsKey("Forwarded")
        && !context.Request.Headers.ContainsKey("X-Forwarded-For");
}
