using Grpc.AspNetCore.Server.Model;
using Lattice.Etcd.Protos;
using Lattice.Etcd.Transport;
using Lattice.Grains.Access;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Etcd.Tests;

/// <summary>What makes the first call of a client fast. The endpoint would work without it, so no other test shows its loss.</summary>
public sealed class FirstCallTests
{
    [Fact]
    public async Task The_listeners_own_call_arrives_over_http2_and_finds_its_method_without_routing()
    {
        var own = new OwnConnection();
        var grpc = new GrpcMethods(runner: null!, table =>
            table.Unary<EmptyRequest, HealthCheckResponse>(new("grpc.health.v1.Health/Check", LatticeRole.None), handle: null!)
        );
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(own, port => port.Protocols = HttpProtocols.Http2));
        builder.Services.AddSingleton<IConnectionListenerFactory>(own).AddSingleton<IServiceMethodProvider<GrpcMethods>>(grpc);
        builder.Services.AddRoutingCore().AddGrpc();
        await using WebApplication app = builder.Build();
        app.MapGrpcService<GrpcMethods>();
        (string Protocol, string? Method) seen = default;
        app.Use(new DirectRoutes(app).ChooseAsync)
            .Run(http =>
            {
                seen = (http.Request.Protocol, http.GetEndpoint()?.DisplayName);
                return Task.CompletedTask;
            });
        app.UseRouting();
        await app.StartAsync();

        using var deadline = new CancellationTokenSource(Deadline);
        await own.CallAsync(deadline.Token);

        Assert.Equal(("HTTP/2", "gRPC - /grpc.health.v1.Health/Check"), seen);
        await app.StopAsync(deadline.Token);
    }
}
