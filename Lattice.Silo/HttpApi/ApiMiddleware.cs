using System.Diagnostics;
using System.Globalization;
using System.Reflection;
using Lattice.Core.Hosting;
using Lattice.Core.Telemetry;
using Lattice.Embedded.Connections;
using Lattice.Embedded.Security;
using Lattice.Grains.Access;
using Lattice.Node.Admission;
using Lattice.Node.Telemetry;
using Lattice.Protocol.Streams;
using Lattice.Protocol.Threading;
using Lattice.Silo.Configuration;
using Lattice.Silo.Monitoring;
using Lattice.Silo.Records;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;

namespace Lattice.Silo.HttpApi;

/// <summary>What happens before and after the route of every request. Without an authorizer, clients need no token.</summary>
internal sealed partial class ApiMiddleware(
    ILocalClients clients,
    NodeSettings settings,
    ReplicaHost host,
    ConnectionMemory connectionMemory,
    ConnectionLog connections,
    RequestMetrics metrics,
    TurnQueue queue,
    ILogger<HttpApiHost> logger,
    CancellationToken stopping,
    ITokenAuthorizer? authorizer = null
)
{
    private const string Bearer = "Bearer ";

    private static readonly ClientIdentity Anonymous = new(Token: null, Certificate: null, "the HTTP API");

    private readonly BrowserGuard _browsers = new(settings);
    private readonly ListLane _lists = new(metrics, queue);

    /// <summary>Runs before the routing. Gives it the original path, and turns each failure into a problem.</summary>
    public async Task AnswerFailuresAsync(HttpContext http, RequestDelegate next)
    {
        BrowserGuard.Protect(http.Response.Headers);
        ProblemReport problem;
        try
        {
            RejectSurplusConnection(http);
            var target = RequestTarget.Parse(http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget);
            http.Request.Path = new PathString(target.Path);
            http.Request.Query = new QueryCollection(
                target.Query.ToDictionary(p => p.Key, p => new StringValues(p.Value), StringComparer.Ordinal)
            );
            await next(http).ConfigureAwait(false);
            return;
        }
        catch (Exception e)
            when (e is ConnectionResetException or ConnectionAbortedException || http.RequestAborted.IsCancellationRequested)
        {
            // The connection has ended, so no answer can be sent.
            return;
        }
        catch (Exception e)
        {
            problem = Problems.Of(e, isWrite: !ApiCall.IsRead(http.Request)) ?? ReportDefect(e);
        }

        if (problem.Code == Problems.OverloadedCode)
        {
            metrics.CountOverloaded(isWrite: !ApiCall.IsRead(http.Request));
        }

        bool mayBeRepeated = !ApiCall.IsRead(http.Request) && http.Request.Headers.ContainsKey(IdempotencyKey.Header);
        await ApiCall.SendAsync(http, mayBeRepeated ? Problems.OfPossibleRepetition(problem) : problem).ConfigureAwait(false);
    }

    /// <summary>Runs after the routing. Identifies the caller, before anything of its body is read.</summary>
    public async Task AdmitAsync(HttpContext http, RequestDelegate next)
    {
        if (http.GetEndpoint() is not RouteEndpoint route)
        {
            throw await NoRouteAsync(http).ConfigureAwait(false);
        }

        if (route.RoutePattern.RawText is ApiRoutes.Document or HealthListener.ReadyPath)
        {
            _browsers.CheckHost(http.Request);
            await next(http).ConfigureAwait(false);
            return;
        }

        ClientIdentity identity = Identify(http, route, out TokenRecord? bearer);
        CheckParameters(http.Request, route);
        using Activity? activity = StartActivity(http.Request, route);

        ConnectionContext connection = http.Features.GetRequiredFeature<ConnectionContext>();
        using ConnectionMemory.Account memory = connectionMemory.Open(() => Close(connection, RefusalReason.Memory));
        var unread = new UnreadLimit(UnreadLimit.OfClients, () => Close(connection, RefusalReason.Unread));
        http.Features.Set(new ApiCall(http, clients.For(identity), bearer, host.Catalog.Limits, _lists, memory, unread, stopping));
        await next(http).ConfigureAwait(false);
    }

    private static void RejectSurplusConnection(HttpContext http)
    {
        if (http.Features.Get<SurplusConnection>() is { } surplus)
        {
            http.Response.Headers.Connection = "close";
            throw Problems.Overloaded($"The node has rejected this connection: {surplus.Reason}. Nothing was done.");
        }
    }

    private static async Task<ProblemException> NoRouteAsync(HttpContext http)
    {
        if (http.GetEndpoint()?.RequestDelegate is not { } setAllowedMethods)
        {
            return new ProblemException(
                StatusCodes.Status404NotFound,
                "no-route",
                $"There is no such path. {ApiRoutes.Document} lists them."
            );
        }

        await setAllowedMethods(http).ConfigureAwait(false);
        return new ProblemException(StatusCodes.Status405MethodNotAllowed, "no-route", $"This path takes {http.Response.Headers.Allow}.");
    }

    // A misspelled time to live would keep a record forever.
    private static void CheckParameters(HttpRequest request, RouteEndpoint route)
    {
        if (request.Query.Count == 0)
        {
            return;
        }

        ParameterInfo[] parameters = route.Metadata.GetRequiredMetadata<MethodInfo>().GetParameters();
        string[] known = [.. parameters.Where(p => p.IsDefined(typeof(FromQueryAttribute))).Select(p => p.Name!)];
        if (request.Query.Keys.Except(known, StringComparer.Ordinal).FirstOrDefault() is { } unknown)
        {
            string others = known.Length == 0 ? "none" : string.Join(", ", known);
            throw new FormatException(
                $"This route has no parameter '{ByteText.Excerpt(unknown)}'. It has {others}. Write a '?' in a key as %3F."
            );
        }

        foreach (string name in parameters.Where(p => p.ParameterType == typeof(int?)).Select(p => p.Name!))
        {
            if (request.Query[name] is [{ } text] && !int.TryParse(text, CultureInfo.InvariantCulture, out _))
            {
                throw new FormatException($"{name}={ByteText.Excerpt(text)} is no whole number, or far too large. Use one such as 100.");
            }
        }

        foreach (string name in parameters.Where(p => p.ParameterType == typeof(bool?)).Select(p => p.Name!))
        {
            if (request.Query[name] is [{ } text] && !bool.TryParse(text, out _))
            {
                throw new FormatException($"{name}={ByteText.Excerpt(text)} is neither true nor false. Use one of them.");
            }
        }
    }

    private static Activity? StartActivity(HttpRequest request, RouteEndpoint route)
    {
        if (!LatticeActivity.Source.HasListeners())
        {
            return null;
        }

        // Without a valid header, the request begins a trace.
        _ = ActivityContext.TryParse(request.Headers.TraceParent, request.Headers.TraceState, isRemote: true, out ActivityContext caller);
        return LatticeActivity
            .Source.StartActivity("lattice.http", ActivityKind.Server, caller)
            ?.SetTag("http.request.method", request.Method)
            .SetTag("http.route", route.RoutePattern.RawText);
    }

    /// <summary>Checks that the caller has a valid token. The pipeline checks its grants later, with the keys.</summary>
    private ClientIdentity Identify(HttpContext http, RouteEndpoint route, out TokenRecord? bearer)
    {
        bearer = null;
        if (http.Features.Get<Stranger>() is { } stranger)
        {
            throw new ProblemException(StatusCodes.Status403Forbidden, "other-user", stranger.Reject("a request to the HTTP API"));
        }

        string header = http.Request.Headers.Authorization.ToString();
        string? token = header.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase) ? header[Bearer.Length..].Trim() : null;
        if (authorizer is null || token is null)
        {
            _browsers.Check(http.Request);
        }

        if (authorizer is null)
        {
            return Anonymous;
        }

        // Without the port, so that the connections of one machine share a client.
        ClientIdentity identity = CertificateName.Identify(token, http.Features, http.Connection.RemoteIpAddress);
        var demand = new Demand($"{http.Request.Method} {route.RoutePattern.RawText}", LatticeRole.None);
        if (authorizer.Authorize(identity, demand, out bearer) is { } rejection)
        {
            throw rejection;
        }

        if (http.Features.Get<ConnectionShare>() is { IsClaimed: false } share && !share.TryClaim($"token '{bearer!.Name}'"))
        {
            http.Response.Headers.Connection = "close";
            throw Problems.Overloaded("The token has too many connections to this node. Use fewer, or another node.");
        }

        return identity;
    }

    private void Close(ConnectionContext connection, RefusalReason reason)
    {
        connections.Refused(NodePort.Api, reason, connection.RemoteEndPoint);
        connection.Abort();
    }

    private ProblemReport ReportDefect(Exception failure)
    {
        LogDefect(failure);
        return Problems.OfDefect();
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "A request to the HTTP API failed unexpectedly")]
    private partial void LogDefect(Exception failure);
}
