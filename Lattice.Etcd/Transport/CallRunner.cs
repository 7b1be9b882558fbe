using Grpc.Core;
using Lattice.Etcd.Services;
using Microsoft.AspNetCore.Http;

namespace Lattice.Etcd.Transport;

/// <summary>Authorizes the calls of both transports, and turns all their failures into gRPC errors.</summary>
internal sealed class CallRunner(EtcdLayer layer, IEtcdAdministration administration, CancellationToken stopping)
{
    private const string Bearer = "Bearer ";

    public async Task<TResponse> RunAsync<TRequest, TResponse>(
        Route route,
        HttpContext http,
        TRequest request,
        Func<TRequest, Call, Task<TResponse>> handle,
        CancellationToken cancellation
    )
    {
        try
        {
            return await handle(request, await BeginAsync(route, http, cancellation));
        }
        catch (Exception e) when (e is not RpcException)
        {
            throw Translate(e);
        }
    }

    /// <summary>Runs a stream, which ends when the node stops.</summary>
    public async Task StreamAsync(Route route, HttpContext http, Func<Call, Task> handle, CancellationToken cancellation)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation, stopping);
        try
        {
            await handle(await BeginAsync(route, http, ending.Token));
        }
        catch (Exception e) when (e is not RpcException)
        {
            throw Translate(ending.IsCancellationRequested ? new OperationCanceledException() : e);
        }
    }

    private async ValueTask<Call> BeginAsync(Route route, HttpContext http, CancellationToken cancellation)
    {
        IHeaderDictionary headers = http.Request.Headers;
        (string? token, string address) = (null, "");
        if (administration.RequiresTokens)
        {
            token = headers["token"].FirstOrDefault() ?? headers.Authorization.FirstOrDefault();
            token = token?.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase) == true ? token[Bearer.Length..] : token;
            address = $"{http.Connection.RemoteIpAddress}:{http.Connection.RemotePort}";
        }

        bool requiresLeader = headers["hasleader"] == "true" || headers["grpc-metadata-hasleader"] == "true";
        var call = new Call(administration, route.Name, token, address, requiresLeader, cancellation);
        call.Demand(route.Role);
        return requiresLeader && !await layer.HasLeaderAsync(cancellation) ? throw Errors.NoLeader : call;
    }

    private RpcException Translate(Exception failure) =>
        failure switch
        {
            _ when stopping.IsCancellationRequested => Errors.Stopped,
            InvalidProtocolBufferException => Errors.Of(StatusCode.InvalidArgument, failure.Message),
            OperationCanceledException or IOException => Errors.Of(StatusCode.Cancelled, "context canceled"),
            _ => layer.Log.Report(failure),
        };
}
