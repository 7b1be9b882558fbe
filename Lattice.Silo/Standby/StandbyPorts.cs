using System.Net;
using System.Net.Security;
using Lattice.Embedded.Connections;
using Lattice.Embedded.Requests;
using Lattice.Embedded.Security;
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
/// The gateway and the HTTP API of a standby's node, which only say why they serve nothing. The port of etcd's API stays closed, so that
/// its clients choose another endpoint.
/// </summary>
internal static class StandbyPorts
{
    public static WebApplication Build(NodeSettings settings, StandbyNode standby, IServiceProvider node)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => Listen(kestrel, settings, node));
        builder.Services.AddSingleton(PacedSockets.Create).AddSingleton<IHostLifetime, DetachedLifetime>();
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

    private static void Listen(KestrelServerOptions kestrel, NodeSettings settings, IServiceProvider node)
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

        if (settings.Http.Address.Length > 0)
        {
            kestrel.Listen(Resolve(settings.Http.Address), listen =>
            {
                listen.Protocols = HttpProtocols.Http1;
                ClientPort.Guard(listen, node, NodePort.Api, "a connection to the HTTP API", [SslApplicationProtocol.Http11]);
            });
        }

        void AnswerGreetings(ListenOptions listen)
        {
            RequestReceiver receiver = node.GetRequiredService<RequestReceiver>();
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
