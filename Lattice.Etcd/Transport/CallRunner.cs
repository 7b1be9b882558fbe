using System.Net;
using Grpc.Core;
using Lattice.Etcd.Mvcc;
using Lattice.Etcd.Services;
using Microsoft.AspNetCore.Http;

namespace Lattice.Etcd.Transport;

/// <summary>Authorizes the calls of both transports, and turns all their failures into gRPC errors.</summary>
internal sealed class CallRunner(EtcdLayer layer, Gatekeeper gate, CancellationToken stopping)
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
            Call call = await BeginAsync(route, http, cancellation);
            return route.Role != LatticeRole.None && gate.Administration.Admit(call.Client, IsLimited(request)) is { } exceeded
                ? throw Errors.Of(StatusCode.ResourceExhausted, $"lattice: {exceeded}")
                : await handle(request, call);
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

    /// <summary>A quota never rejects what deletes keys or ends a lease.</summary>
    private static bool IsLimited<TRequest>(TRequest request) =>
        request is TxnRequest txn && new RequestOp { RequestTxn = txn } is var all
            ? all.Contains(static op => op.RequestPut is not null) || !all.Writes()
            : request is not (DeleteRangeRequest or UnlockRequest or ResignRequest or LeaseRequest);

    private async ValueTask<Call> BeginAsync(Route route, HttpContext http, CancellationToken cancellation)
    {
        IHeaderDictionary headers = http.Request.Headers;
        string? token = headers["token"].FirstOrDefault() ?? headers.Authorization.FirstOrDefault();
        token = token?.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase) == true ? token[Bearer.Length..] : token;
        var address = new IPEndPoint(http.Connection.RemoteIpAddress ?? IPAddress.None, http.Connection.RemotePort);
        var client = new Credentials(token, gate.Administration.CertificateOf(http.Features), address.ToString());
        bool requiresLeader = headers["hasleader"] == "true" || headers["grpc-metadata-hasleader"] == "true";
        var call = new Call(gate, route.Name, client, requiresLeader, cancellation);
        if (requiresLeader && !await layer.HasLeaderAsync(cancellation))
        {
            throw Errors.NoLeader;
        }

        if (route.Role != LatticeRole.None)
        {
            Principal caller = await call.DemandAsync(route.Role);
            if (caller.Name.Length > 0 && !gate.Administration.TryClaim(http.Features, caller.Name))
            {
                throw Errors.Of(StatusCode.Unavailable, $"lattice: the {caller.Name} has its share of this node's connections");
            }
        }

        return call;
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
