using System.Net;
using Lattice.Embedded.Connections;
using Lattice.Node.Settings;
using Lattice.Node.Status;
using Lattice.Silo.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Lattice.Silo.Monitoring;

/// <summary>
/// Listener for <c>/health</c> only, with its own connection limit. If probes shared the endpoint for metrics and the status
/// page, clients could exhaust its connections, and the orchestrator would restart the node.
/// </summary>
internal sealed class HealthListener
{
    public const string ReadyPath = "/health/ready";

    private static readonly HealthListener Mark = new();

    private HealthListener() { }

    public static void Configure(KestrelServerOptions kestrel, NodeSettings settings)
    {
        (string host, int port) = HostPort.Parse(settings.HealthAddress);
        kestrel.Listen(new IPEndPoint(HostAddress.Resolve(host), port), listen =>
        {
            listen.Protocols = HttpProtocols.Http1;
            listen.Use(next =>
                context =>
                {
                    context.Features.Set(Mark);
                    return next(context);
                }
            );
        });
    }

    public static void Map(WebApplication app, Readiness readiness)
    {
        app.MapGet("/health/live", () => Results.Text("live"));
        MapReadiness(app, readiness);
    }

    /// <summary>The HTTP API has this route too, because most proxies check the port to which they forward.</summary>
    public static void MapReadiness(WebApplication app, Readiness readiness) =>
        app.MapMethods(ReadyPath, [HttpMethods.Get, HttpMethods.Head], async () =>
            await readiness.FindObstacleAsync().ConfigureAwait(false) is { } obstacle
                ? Results.Text(obstacle, statusCode: StatusCodes.Status503ServiceUnavailable)
                : Results.Text("ready")
        );

    /// <summary>Rejects all other paths on this listener.</summary>
    public static void Restrict(WebApplication app) =>
        app.Use(
            (context, next) =>
            {
                if (
                    context.Features.Get<HealthListener>() is null
                    || context.Request.Path.StartsWithSegments("/health", StringComparison.Ordinal)
                )
                {
                    return next(context);
                }

                context.Response.StatusCode = StatusCodes.Status404NotFound;
                return Task.CompletedTask;
            }
        );
}
