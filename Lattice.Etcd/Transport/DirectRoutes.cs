using Grpc.AspNetCore.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Lattice.Etcd.Transport;

/// <summary>
/// Finds the method of a gRPC call by its exact path. ASP.NET's routing gets only the other requests, because it compiles its tables
/// while the first ones wait.
/// </summary>
internal sealed class DirectRoutes(IEndpointRouteBuilder routes)
{
    private readonly Dictionary<string, Endpoint> _methods = routes
        .DataSources.SelectMany(source => source.Endpoints)
        .Where(endpoint => MethodOf(endpoint) is not null)
        .ToDictionary(endpoint => MethodOf(endpoint)!, StringComparer.Ordinal);

    public Task ChooseAsync(HttpContext http, RequestDelegate next)
    {
        if (_methods.TryGetValue(http.Request.Path.Value ?? "", out Endpoint? method))
        {
            http.SetEndpoint(method);
        }

        return next(http);
    }

    private static string? MethodOf(Endpoint endpoint) => endpoint.Metadata.GetMetadata<GrpcMethodMetadata>()?.Method.FullName;
}
