using System.Net.Security;
using Lattice.Embedded.Connections;
using Lattice.Embedded.Security;
using Lattice.Etcd.Hosting;
using Lattice.Silo.Configuration;
using Lattice.Silo.Connections;
using Lattice.Silo.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Silo.Etcd;

/// <summary>Gives etcd's endpoint the limits, the TLS and the checks of the gateway.</summary>
/// <param name="node">Services of the node.</param>
internal sealed class EtcdPort(IServiceProvider node) : IEtcdPort
{
    private readonly HostNames _hosts = new(node.GetRequiredService<NodeSettings>());
    private readonly bool _hasTokens = node.GetRequiredService<NodeSettings>().Security.TokensFile.Length > 0;

    public IConnectionListenerFactory CreateTransport(IServiceProvider webServer) => PacedSockets.Create(webServer);

    public void Guard(IConnectionBuilder connections) =>
        ClientPort.Guard(
            connections,
            node,
            NodePort.Clients,
            "a connection to the etcd endpoint",
            [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11]
        );

    public Task AdmitAsync(HttpContext request, RequestDelegate route)
    {
        // The other routes serve only health, version and metrics.
        bool isCall = HttpMethods.IsPost(request.Request.Method);

        // gRPC's library serves a method with any verb, but only with a content type.
        bool mayReachMethod = isCall || request.Request.ContentType is not null;
        string? refusal = mayReachMethod ? request.Features.Get<Stranger>()?.Reject("a call to the etcd endpoint") : null;
        bool isJudgedByToken = isCall && _hasTokens;
        refusal ??= isJudgedByToken ? null : _hosts.FindRefusal(request);
        return refusal is null ? route(request) : RefuseAsync(request, refusal);
    }

    public string? CertificateOf(IFeatureCollection connection) => connection.Get<CertificateName>()?.Name;

    public bool TryClaim(IFeatureCollection connection, string owner) => connection.Get<ConnectionShare>()?.ClaimOrClose(owner) != false;

    /// <summary>Clients of gRPC show only the message in these headers.</summary>
    private static Task RefuseAsync(HttpContext request, string refusal)
    {
        const string Grpc = "application/grpc";
        const string PermissionDenied = "7";
        if (request.Request.ContentType?.StartsWith(Grpc, StringComparison.Ordinal) != true)
        {
            return PlainAnswer.SendAsync(request, StatusCodes.Status403Forbidden, $"{refusal}\n");
        }

        request.Response.ContentType = Grpc;
        request.Response.Headers.GrpcStatus = PermissionDenied;
        request.Response.Headers.GrpcMessage = Uri.EscapeDataString(refusal);
        return Task.CompletedTask;
    }
}
