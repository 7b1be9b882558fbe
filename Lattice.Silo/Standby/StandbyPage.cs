using System.Net;
using Lattice.Node.Hosting;
using Lattice.Node.Standby;
using Lattice.Silo.Monitoring;
using Lattice.Silo.Page;
using Lattice.Silo.Status;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Lattice.Silo.Standby;

/// <summary>The status page and the health checks of a standby's node.</summary>
internal static class StandbyPage
{
    public static void Map(WebApplication app, StandbyNode standby, NodeInfo node)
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
