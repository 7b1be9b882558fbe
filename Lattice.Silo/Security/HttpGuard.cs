using System.Text;
using Lattice.Grains.Access;
using Lattice.Node.Admission;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Net.Http.Headers;

namespace Lattice.Silo.Security;

/// <summary>
/// Requires a token for HTTP requests: as <c>Authorization: Bearer TOKEN</c>, or as the password of a browser's login dialog.
/// Health checks and metrics need no token, because they contain no stored data.
/// </summary>
internal sealed class HttpGuard(ITokenAuthorizer authorizer)
{
    private const string Bearer = "Bearer ";
    private const string Basic = "Basic ";

    private const int LongestPath = 100;

    private static readonly string[] Open = ["/health", "/metrics"];

    /// <summary>Adds the check before all endpoints if clients need tokens.</summary>
    public static void Use(WebApplication app)
    {
        if (app.Services.GetService<TokenStore>() is not null)
        {
            app.Use(new HttpGuard(app.Services.GetRequiredService<ITokenAuthorizer>()).AskAsync);
        }
    }

    private async Task AskAsync(HttpContext context, RequestDelegate next)
    {
        if (Array.Exists(Open, path => context.Request.Path.StartsWithSegments(path, StringComparison.Ordinal)))
        {
            await next(context).ConfigureAwait(false);
            return;
        }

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
                context.Response.StatusCode = StatusCodes.Status403Forbidden;
                context.Response.ContentType = "text/plain; charset=utf-8";
                await context.Response.WriteAsync(rejection.Message).ConfigureAwait(false);
                return;
            }
        }

        context.Response.StatusCode = StatusCodes.Status401Unauthorized;
        context.Response.Headers.Append(
            HeaderNames.WWWAuthenticate,
            "Basic realm=\"Lattice: use a token as the password; the name is ignored\", charset=\"UTF-8\""
        );
        await context
            .Response.WriteAsync(
                "This page requires a token, as the password or as 'Authorization: Bearer TOKEN'. Create one with 'lattice "
                    + "token create NAME --role read' on a node.\n"
            )
            .ConfigureAwait(false);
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
