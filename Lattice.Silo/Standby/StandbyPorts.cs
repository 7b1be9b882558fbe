using System.Net;
using System.Net.Security;
using Lattice.Core.Telemetry;
using Lattice.Embedded.Connections;
using Lattice.Embedded.Peers;
using Lattice.Embedded.Requests;
using Lattice.Embedded.Security;
using Lattice.Node.Admission;
using Lattice.Node.Hosting;
using Lattice.Node.Settings;
using Lattice.Node.Standby;
using Lattice.Silo.Configuration;
using Lattice.Silo.Connections;
using Lattice.Silo.HttpApi;
using Lattice.Silo.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lattice.Silo.Standby;

/// <summary>
/// The gateway and the HTTP API of a standby's node, which only say why they serve nothing, and the port at which its peers check it.
/// The port of etcd's API stays closed, so that its clients choose another endpoint.
/// </summary>
internal static class StandbyPorts
{
    /// <summary>Returns a web host that only listens, and starts and stops with its caller.</summary>
    public static WebApplicationBuilder CreateBuilder()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore();
        builder.Services.AddSingleton(PacedSockets.Create).AddSingleton<IHostLifetime, DetachedLifetime>();
        return builder;
    }

    public static WebApplication Build(StandbyNode standby, IServiceProvider node, LatticeMeter meter)
    {
        NodeSettings settings = node.GetRequiredService<NodeSettings>();
        IClientListener clients = StandbyServices.CreateClientListener(standby, node);
        RequestReceiver receiver = ActivatorUtilities.CreateInstance<RequestReceiver>(node, clients, meter);
        WebApplicationBuilder builder = CreateBuilder();
        builder.WebHost.ConfigureKestrel(kestrel => Listen(kestrel, settings, node, receiver));
        WebApplication app = builder.Build();
        var hosts = new HostNames(settings);
        app.Run(context =>
        {
            string? refusal = context.Features.Get<Stranger>()?.Reject("a request to the HTTP API") ?? hosts.FindRefusal(context);

            // Callers and proxies change to the primary only after this status.
            return ApiCall.SendAsync(context, Problems.Unavailable(refusal ?? standby.Notice));
        });
        return app;
    }

    private static void Listen(KestrelServerOptions kestrel, NodeSettings settings, IServiceProvider node, RequestReceiver receiver)
    {
        kestrel.AddServerHeader = false;
        IPEndPoint gateway = Resolve(settings.Self.Gateway);
        if (settings.HasGatewayOnAllAddresses)
        {
            kestrel.ListenAnyIP(gateway.Port, AnswerGreetings);
        }
        else
        {
            kestrel.Listen(gateway, AnswerGreetings);
        }

        kestrel.Listen(Resolve(settings.Self.Address), AnswerPeers);
        if (settings.Http.Address.Length > 0)
        {
            kestrel.Listen(Resolve(settings.Http.Address), listen =>
            {
                listen.Protocols = HttpProtocols.Http1;
                ClientPort.Guard(listen, node, NodePort.Api, "a connection to the HTTP API", [SslApplicationProtocol.Http11]);
            });
        }

        void AnswerPeers(ListenOptions listen)
        {
            // The guards of a silo's port need the services of the node.
            var connections = new ConnectionBuilder(node);
            var peers = new FrameReceiver(StandbyServices.CreatePeerListener(node.GetRequiredService<NodeInfo>()));
            PortGuards.Use(connections, NodePort.Nodes);
            ConnectionGuards.ProtectIncoming(connections);
            connections.Run(context => peers.OnConnectionAsync(context, static _ => Task.CompletedTask));
            listen.Run(connections.Build().Invoke);
        }

        void AnswerGreetings(ListenOptions listen)
        {
            ClientPort.Guard(listen, node, NodePort.Clients, "a connection to the gateway", protocols: null);
            listen.Run(connection => receiver.OnConnectionAsync(connection, static _ => Task.CompletedTask));
        }
    }

    private static IPEndPoint Resolve(string address)
    {
        (string host, int port) = HostPort.Parse(address);
        return new IPEndPoint(HostAddress.Resolve(host), port);
    }
}
