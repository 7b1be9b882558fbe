using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Lattice.Silo.Monitoring;

/// <summary>Answers <c>/metrics</c> with the remedy, in a program that runs a node without an exporter.</summary>
internal static class MissingExporter
{
    private const string Remedy =
        "This program has no exporter for Prometheus. Pass one as 'mapMetrics' to LatticeServer.RunAsync, "
        + "or run the node with 'lattice start'.\n";

    public static void Map(IEndpointRouteBuilder endpoints) => endpoints.Map("/metrics", AnswerAsync);

    private static Task AnswerAsync(HttpContext context)
    {
        context.Response.StatusCode = StatusCodes.Status501NotImplemented;
        context.Response.ContentType = "text/plain";
        return context.Response.WriteAsync(Remedy, context.RequestAborted);
    }
}
