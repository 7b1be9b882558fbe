using System.Net;
using System.Text;
using Lattice.Embedded.Security;
using Lattice.Grains.Access;
using Lattice.Node.Admission;
using Lattice.Silo.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Lattice.Silo.Security;

/// <summary>
/// Guards the address of the metrics and the status page. Health checks and metrics need no token, because they contain no stored data.
/// The page needs one: as <c>Authorization: Bearer TOKEN</c>, or as the password of a browser's login dialog.
/// </summary>
/// <param name="settings">Settings of the node.</param>
/// <param name="authorizer">Null: the node has no tokens.</param>
internal sealed class HttpGuard(NodeSettings settings, ITokenAuthorizer? authorizer)
{
    private const string Bearer = "Bearer ";
    private const string Basic = "Basic ";

    private const int LongestPath = 100;

    private static readonly string[] Open = ["/health", "/metrics"];

    private readonly HostNames _hosts = new(settings);

    /// <summary>Adds the checks before all endpoints.</summary>
    public static void Use(WebApplication app, NodeSettings settings, ITokenAuthorizer? authorizer) =>
        app.Use(new HttpGuard(settings, authorizer).AdmitAsync);

    private Task AdmitAsync(HttpContext context, RequestDelegate next)
    {
        bool isOpen = Array.Exists(Open, path => context.Request.Path.StartsWithSegments(path, StringComparison.Ordinal));
        bool needsToken = authorizer is not null && !isOpen;
        bool isJudgedByToken = needsToken && TokenOf(context.Request) is not null;
        string? refusal = isOpen ? null : FindRefusalOfPage(context);
        refusal ??= isJudgedByToken ? null : _hosts.FindRefusal(context);
        if (refusal is not null)
        {
            return PlainAnswer.SendAsync(context, StatusCodes.Status403Forbidden, $"{refusal}\n");
        }

        return needsToken ? AskAsync(authorizer!, context, next) : next(context);
    }

    private string? FindRefusalOfPage(HttpContext context)
    {
        if (context.Features.Get<Stranger>() is { } stranger)
        {
            return stranger.Reject("a request for the status page");
        }

        if (settings.Security.Tls is null || context.Features.Get<EncryptedConnection>() is not null)
        {
            return null;
        }

        // Refused before the browser asks for a token, which it would send in plain text.
        bool isLocal = context.Connection.RemoteIpAddress is { } remote && IPAddress.IsLoopback(remote);
        return isLocal && settings.Security.Http != HttpSecurity.MutualTls
            ? null
            : "The status page needs TLS. Open this address with https:// instead of http://.";
    }

    private static async Task AskAsync(ITokenAuthorizer authorizer, HttpContext context, RequestDelegate next)
    {
        ConnectionInfo from = context.Connection;
        var client = CertificateName.Identify(TokenOf(context.Request), context.Features, $"{from.RemoteIpAddress}:{from.RemotePort}");
        string path = context.Request.Path.Value ?? "";
        var demand = new Demand(
            $"{context.Request.Method} {Shortened(context.Request.Path)}",
            IsForEveryToken(path) ? LatticeRole.None : LatticeRole.Read
        );

        // The first request of a browser has no credentials. That is no sign of an attack, so it is not logged.
        if (client.Token is not null || authorizer.Find(client) is not null)
        {
            AccessRefusedException? rejection = authorizer.Authorize(client, demand, out _);
            if (rejection is null)
            {
                context.Features.Set(client);
                await next(context).ConfigureAwait(false);
                return;
            }

            if (rejection.Refusal == AccessRefusal.RoleTooLow)
            {
                await PlainAnswer.SendAsync(context, StatusCodes.Status403Forbidden, rejection.Message).ConfigureAwait(false);
                return;
            }
        }

        context.Response.Headers.Append(
            HeaderNames.WWWAuthenticate,
            "Basic realm=\"Lattice: use a token as the password; the name is ignored\", charset=\"UTF-8\""
        );
        const string Help =
            "This page requires a token, as the password or as 'Authorization: Bearer TOKEN'. Create one with 'lattice "
            + "token create NAME --role read' on a node.\n";
        await PlainAnswer.SendAsync(context, StatusCodes.Status401Unauthorized, Help).ConfigureAwait(false);
    }

    // The files of the page contain no data, and the records are checked by their keys.
    private static bool IsForEveryToken(string path) =>
        path is "/" or "/api/data" or "/api/applications" || path.StartsWith("/page/", StringComparison.Ordinal);

    private static string Shortened(string path) => path.Length <= LongestPath ? path : string.Concat(path.AsSpan(0, LongestPath), "…");

    private static string? TokenOf(HttpRequest request)
    {
        string header = request.Headers.Authorization.ToString();
        if (header.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase))
        {
            return header[Bearer.Length..].Trim();
        }

        if (!header.StartsWith(Basic, StringComparison.OrdinalIgnoreCase))
        {
            return null;
        }

        byte[] decoded = new byte[header.Length];
        if (!Convert.TryFromBase64String(header[Basic.Length..].Trim(), decoded, out int length))
        {
            return "";
        }

        string pair = Encoding.UTF8.GetString(decoded, 0, length);
        return pair[(pair.IndexOf(':', StringComparison.Ordinal) + 1)..];
    }
}
