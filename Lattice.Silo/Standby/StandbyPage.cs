using System.Net;
using Lattice.Node.Hosting;
using Lattice.Node.Standby;
using Lattice.Silo.Configuration;
using Lattice.Silo.Hosting;
using Lattice.Silo.Monitoring;
using Lattice.Silo.Page;
using Lattice.Silo.Security;
using Lattice.Silo.Status;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Lattice.Silo.Standby;

/// <summary>The status page and the health checks of a standby's node.</summary>
internal static class StandbyPage
{
    /// <param name="standby">The following node.</param>
    /// <param name="node">Its services.</param>
    public static WebApplication Build(StandbyNode standby, IServiceProvider node)
    {
        NodeSettings settings = node.GetRequiredService<NodeSettings>();
        WebApplicationBuilder builder = StandbyPorts.CreateBuilder();
        builder.Services.AddRoutingCore().AddSingleton(node.GetRequiredService<ILoggerFactory>());
        HttpEndpoint.Configure(builder, settings, node);
        WebApplication app = NodeBuilder.Build(builder);
        HealthListener.Restrict(app);
        HttpGuard.Use(app, settings, StandbyServices.CreateAuthorizer(node));
        Map(app, standby, node.GetRequiredService<NodeInfo>());
        return app;
    }

    private static void Map(WebApplication app, StandbyNode standby, NodeInfo node)
    {
        app.MapGet("/", context => SendAsync(context, standby, node));
        app.MapGet("/health/live", () => Results.Text("live"));

        // A rolling restart waits for this. Proxies check the port of the HTTP API, which says that the node is not ready.
        app.MapMethods(HealthListener.ReadyPath, [HttpMethods.Get, HttpMethods.Head], () => Results.Text("standby"));
    }

    private static Task SendAsync(HttpContext context, StandbyNode standby, NodeInfo node)
    {
        var report = new StandbyReport(node.ClusterName, [StandbyNodeReport.Of(node.Node, standby.Status)]);
        IEnumerable<string> lines = report.Describe(TimeProvider.System.GetUtcNow()).Append(standby.Notice);
        OperatorPage.Protect(context.Response.Headers);
        context.Response.Headers.CacheControl = "no-store";
        context.Response.ContentType = "text/html; charset=utf-8";
        return context.Response.WriteAsync(
            $"""
            <!doctype html>
            <html lang="en">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <meta name="color-scheme" content="light dark">
            <meta http-equiv="refresh" content="5">
            <title>Lattice standby</title>
            <h1>Lattice standby</h1>
            {string.Concat(lines.Select(line => $"<p>{WebUtility.HtmlEncode(line)}</p>"))}
            </html>
            """,
            context.RequestAborted
        );
    }
}
