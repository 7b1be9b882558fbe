using System.Net;
using Lattice.Protocol.Tls;
using Lattice.Silo.Configuration;
using Lattice.Silo.Connections;
using Lattice.Silo.Security;
using Microsoft.AspNetCore.Builder;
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

    public static void Configure(WebApplicationBuilder builder, NodeSettings settings)
    {
        // Kestrel ignores URLs if any listener is configured.
        bool isPlainAlone = settings is { Security.Http: HttpSecurity.Plain, HealthAddress: "" };
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Limits.MaxRequestBodySize = MaxRequestBytes;
            kestrel.AddServerHeader = false;
            kestrel.ConfigureEndpointDefaults(listen => PortGuards.Use(listen, NodePort.Http));
            if (isPlainAlone)
            {
                return;
            }

            (string host, int port) = HostPort.Parse(settings.MetricsAddress);
            kestrel.Listen(new IPEndPoint(HostAddress.Resolve(host), port), listen =>
            {
                listen.Protocols = HttpProtocols.Http1;
                if (settings.Security.Http != HttpSecurity.Plain)
                {
                    TlsPeer peer = settings.Security.Http == HttpSecurity.MutualTls ? TlsPeer.Client : TlsPeer.Any;
                    listen.ApplicationServices.GetRequiredService<TlsEndpoints>().Guard(listen, peer, "a connection to the HTTP endpoint");
                }
            });
            if (settings.HealthAddress.Length > 0)
            {
                HealthListener.Configure(kestrel, settings);
            }
        });
        if (isPlainAlone)
        {
            builder.WebHost.UseUrls($"http://{settings.MetricsAddress}");
        }
    }
}
