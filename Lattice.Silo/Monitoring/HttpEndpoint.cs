using System.Net;
using Lattice.Embedded.Configuration;
using Lattice.Embedded.Connections;
using Lattice.Embedded.Security;
using Lattice.Node.Settings;
using Lattice.Protocol.Tls;
using Lattice.Silo.Configuration;
using Lattice.Silo.Connections;
using Lattice.Silo.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Silo.Monitoring;

/// <summary>Configures the endpoint for the status page, metrics and health checks.</summary>
internal static class HttpEndpoint
{
    // No request to this endpoint has a large body.
    private const int MaxRequestBytes = 64 << 10;

    /// <summary>
    /// Returns the address at which other nodes reach the endpoint. An unspecified address such as 0.0.0.0 is replaced by the
    /// host of the node's own address.
    /// </summary>
    public static string AddressForOthers(NodeSettings settings)
    {
        (string host, int port) = HostPort.Parse(settings.MetricsAddress);
        return IPAddress.TryParse(host, out IPAddress? ip) && SettingsRules.IsUnspecified(ip)
            ? HostPort.Format(HostPort.Parse(settings.Self.Address).Host, port)
            : settings.MetricsAddress;
    }

    /// <param name="builder">The web host.</param>
    /// <param name="settings">Settings of the node.</param>
    /// <param name="node">Services of the node; null: those of the web host.</param>
    public static void Configure(WebApplicationBuilder builder, NodeSettings settings, IServiceProvider? node = null)
    {
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Limits.MaxRequestBodySize = MaxRequestBytes;
            kestrel.AddServerHeader = false;
            kestrel.ConfigureEndpointDefaults(listen =>
            {
                PortGuards.Use(listen, NodePort.Http, node);
                OwnUserGuard.Mark(listen, node ?? listen.ApplicationServices);
            });
        });

        // Kestrel ignores URLs if any listener is configured.
        if (settings is { Security.Tls: null, HealthAddress: "" })
        {
            builder.WebHost.UseUrls($"http://{settings.MetricsAddress}");
            return;
        }

        (string host, int port) = HostPort.Parse(settings.MetricsAddress);
        var address = new IPEndPoint(HostAddress.Resolve(host), port);
        builder.WebHost.ConfigureKestrel(kestrel => Listen(kestrel, address, settings.Security, node));
        if (settings.HealthAddress.Length > 0)
        {
            builder.WebHost.ConfigureKestrel(kestrel => HealthListener.Configure(kestrel, settings));
        }

        // So that 'curl http://localhost:9001/metrics' works on a secured node, as on any other.
        var local = new IPEndPoint(IPAddress.Loopback, port);
        if (settings.Security.Tls is not null && !address.Equals(local) && !SettingsRules.IsUnspecified(address.Address))
        {
            builder.Services.AddSingleton(new OptionalAddress(local));
            builder.WebHost.ConfigureKestrel(kestrel => Listen(kestrel, local, settings.Security, node));
        }
    }

    private static void Listen(KestrelServerOptions kestrel, IPEndPoint address, SecuritySettings security, IServiceProvider? node) =>
        kestrel.Listen(address, listen =>
        {
            listen.Protocols = HttpProtocols.Http1;
            TlsPeer peer = security.Http == HttpSecurity.MutualTls ? TlsPeer.Client : TlsPeer.Any;
            (node ?? listen.ApplicationServices)
                .GetService<TlsEndpoints>()
                ?.GuardUnlessPlain(listen, peer, "a connection to the HTTP endpoint", connection => MayBePlain(connection, security));
        });

    /// <summary><see cref="HttpGuard"/> decides which routes such a connection may use.</summary>
    private static bool MayBePlain(ConnectionContext connection, SecuritySettings security) =>
        security.Http == HttpSecurity.Plain || (connection.RemoteEndPoint is IPEndPoint remote && IPAddress.IsLoopback(remote.Address));
}
