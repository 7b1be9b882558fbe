using System.Globalization;
using Lattice.Client;
using Lattice.Grains.Access;
using Lattice.Grains.Requests;
using Lattice.Node.Admission;
using Lattice.Protocol.Requests;
using Lattice.Silo.Configuration;
using Lattice.Silo.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Silo.Page;

/// <summary>
/// Serves the status page: <c>/</c> at <c>[metrics] address</c>, its files below <c>/page/</c>, and its data at
/// <c>/api/cluster</c>, <c>/api/applications</c> and <c>/api/data</c>. The page is read-only. All files are embedded in the assembly, and
/// the content security policy forbids other sources.
/// </summary>
internal static class OperatorPage
{
    private const string Policy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; "
        + "form-action 'none'; frame-ancestors 'none'";

    public static void AddTo(IServiceCollection services) =>
        services
            .AddSingleton<LoadCollector>()
            .AddSingleton<EventHistory>()
            .AddHostedService(static provided => provided.GetRequiredService<EventHistory>())
            .AddSingleton<ClusterPoller>()
            .AddSingleton<DataBrowser>()
            .AddSingleton<EtcdBrowser>();

    public static void Map(WebApplication app, NodeSettings settings)
    {
        foreach (PageAsset asset in PageAsset.ReadAll())
        {
            app.MapGet(asset.Name == PageAsset.Index ? "/" : $"/page/{asset.Name}", context => SendAsync(context, asset));
        }

        app.MapGet("/api/cluster", context => SendClusterAsync(context, app.Services.GetRequiredService<ClusterPoller>()));
        app.MapGet("/api/applications", context => SendApplicationsAsync(context, settings));
        app.MapGet("/api/data", context => SendDataAsync(context, settings));
    }

    private static async Task SendAsync(HttpContext context, PageAsset asset)
    {
        Protect(context.Response.Headers);
        context.Response.Headers.CacheControl = "no-cache";
        context.Response.Headers.ETag = asset.Tag;
        if (context.Request.Headers.IfNoneMatch == asset.Tag)
        {
            context.Response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }

        context.Response.ContentType = asset.ContentType;
        context.Response.ContentLength = asset.Content.Length;
        await context.Response.Body.WriteAsync(asset.Content, context.RequestAborted).ConfigureAwait(false);
    }

    private static async Task SendClusterAsync(HttpContext context, ClusterPoller poller)
    {
        Protect(context.Response.Headers);
        context.Response.Headers.CacheControl = "no-store";
        string? asked = context.Request.Query["after"];
        if (!long.TryParse(asked ?? "0", NumberStyles.None, CultureInfo.InvariantCulture, out long after))
        {
            await PlainAnswer
                .SendAsync(context, StatusCodes.Status400BadRequest, "'after' must be a time in milliseconds since 1970.")
                .ConfigureAwait(false);
        }
        else if (await poller.GetReportAsync(after).ConfigureAwait(false) is { } report)
        {
            await context
                .Response.WriteAsJsonAsync(report, PageJson.Default.PageReport, cancellationToken: context.RequestAborted)
                .ConfigureAwait(false);
        }
        else
        {
            await PlainAnswer
                .SendAsync(
                    context,
                    StatusCodes.Status503ServiceUnavailable,
                    "This node is starting or stopping. Retry in a moment, or use another node."
                )
                .ConfigureAwait(false);
        }
    }

    private static async Task SendApplicationsAsync(HttpContext context, NodeSettings settings)
    {
        Protect(context.Response.Headers);
        context.Response.Headers.CacheControl = "no-store";
        await (
            await ApplicationsRoute.ReadAsync(context, settings).ConfigureAwait(false) is { } report
                ? context.Response.WriteAsJsonAsync(report, PageJson.Default.ApplicationsReport, cancellationToken: context.RequestAborted)
                : PlainAnswer.SendAsync(
                    context,
                    StatusCodes.Status503ServiceUnavailable,
                    "The applications cannot be read at present. See the status."
                )
        ).ConfigureAwait(false);
    }

    private static async Task SendDataAsync(HttpContext context, NodeSettings settings)
    {
        Protect(context.Response.Headers);
        context.Response.Headers.CacheControl = "no-store";
        ClientIdentity? client = context.Features.Get<ClientIdentity>();
        if (DataAccess.Refusal(context, settings, hasToken: client is not null) is { } refusal)
        {
            await PlainAnswer.SendAsync(context, StatusCodes.Status403Forbidden, refusal).ConfigureAwait(false);
            return;
        }

        try
        {
            bool isEtcd = context.Request.Query["space"] == "etcd";
            if (
                client is not null
                && context
                    .RequestServices.GetRequiredService<ITokenAuthorizer>()
                    .Authorize(client, DemandOf(Bytes("key"), Bytes("prefix"), isEtcd), out _)
                    is { } rejection
            )
            {
                await PlainAnswer.SendAsync(context, StatusCodes.Status403Forbidden, rejection.Message).ConfigureAwait(false);
                return;
            }

            IDataBrowser browser = isEtcd
                ? context.RequestServices.GetRequiredService<EtcdBrowser>()
                : context.RequestServices.GetRequiredService<DataBrowser>();
            DataReport report = Bytes("key") is { Length: > 0 } key
                ? await browser.GetAsync(key).ConfigureAwait(false)
                : await browser.ListAsync(Bytes("prefix"), Bytes("from"), context.RequestAborted).ConfigureAwait(false);
            report = report with { HasEtcd = settings.Etcd.Address.Length > 0 };
            await context
                .Response.WriteAsJsonAsync(report, PageJson.Default.DataReport, cancellationToken: context.RequestAborted)
                .ConfigureAwait(false);
        }
        catch (Exception e) when (e is FormatException or QueryRefusedException { Reason: RefusalReason.KeyTooLarge })
        {
            await PlainAnswer.SendAsync(context, StatusCodes.Status400BadRequest, e.Message).ConfigureAwait(false);
        }
        catch (Exception e) when (e is LatticeUnavailableException or QueryRefusedException)
        {
            await PlainAnswer.SendAsync(context, StatusCodes.Status503ServiceUnavailable, e.Message).ConfigureAwait(false);
        }

        byte[] Bytes(string name) => Convert.FromHexString(context.Request.Query[name].ToString());
    }

    private static Demand DemandOf(byte[] key, byte[] prefix, bool isEtcd)
    {
        const string Call = "GET /api/data";
        (byte[] from, byte[] to) = key.Length > 0 ? (key, [.. key, 0]) : KeyRanges.OfPrefix(prefix);
        return SystemKeys.IsOfEtcd(key) && !isEtcd
            ? new Demand(Call, LatticeRole.Admin)
            : CallDemands.OfRange(Call, LatticeRole.Read, from, to);
    }

    public static void Protect(IHeaderDictionary headers)
    {
        headers.ContentSecurityPolicy = Policy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
    }
}
