using System.Text;
using Lattice.Grains.Access;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Net.Http.Headers;

namespace Lattice.Silo.Security;

/// <summary>
/// Requires a token for HTTP requests: as <c>Authorization: Bearer TOKEN</c>, or as the password of a browser's login dialog.
/// Health checks and metrics need no token, because they contain no stored data.
/// </summary>
internal sealed class HttpGuard(TokenStore tokens, AccessLog log, TimeProvider time)
{
    private const string Bearer = "Bearer ";
    private const string Basic = "Basic ";

    private const int LongestPath = 100;

    private static readonly string[] Open = ["/health", "/metrics"];

    /// <summary>Adds the check before all endpoints if clients need tokens.</summary>
    public static void Use(WebApplication app)
    {
        if (app.Services.GetService<TokenStore>() is not { } tokens)
        {
            return;
        }

        var guard = new HttpGuard(tokens, app.Services.GetRequiredService<AccessLog>(), app.Services.GetRequiredService<TimeProvider>());
        app.Use(guard.AskAsync);
    }

    private async Task AskAsync(HttpContext context, RequestDelegate next)
    {
        if (Array.Exists(Open, path => context.Request.Path.StartsWithSegments(path, StringComparison.Ordinal)))
        {
            await next(context).ConfigureAwait(false);
            return;
        }

        string? token = TokenOf(context.Request);
        TokenRecord? bearer = token is null ? null : tokens.Find(token);
        AccessRefusal? refusal = bearer is null
            ? token is null
                ? AccessRefusal.TokenMissing
                : AccessRefusal.TokenUnknown
            : bearer.RefusalAt(time.GetUtcNow());
        if (refusal is null)
        {
            context.Features.Set(bearer);
            await next(context).ConfigureAwait(false);
            return;
        }

        // The first request of a browser has no credentials. That is no sign of an attack, so it is not logged.
        if (refusal != AccessRefusal.TokenMissing)
        {
            AccessReason reason = refusal switch
            {
                AccessRefusal.TokenUnknown => AccessReason.TokenUnknown,
                AccessRefusal.TokenRevoked => AccessReason.TokenRevoked,
                _ => AccessReason.TokenExpired,
            };
            log.Call(
                reason,
                $"{context.Request.Method} {Shortened(context.Request.Path)}",
                bearer is null ? "an unknown client" : $"token '{bearer.Name}'",
                $"{context.Connection.RemoteIpAddress}:{context.Connection.RemotePort}",
                "its token is not valid"
            );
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
