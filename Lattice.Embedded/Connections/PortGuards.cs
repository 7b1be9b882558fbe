using Lattice.Node.Settings;
using Lattice.Silo.Configuration;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;

namespace Lattice.Embedded.Connections;

/// <summary>Adds a <see cref="PortGuard"/> to each listener of a node.</summary>
internal sealed class PortGuards(NodeSettings settings, ConnectionLog log)
{
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(10);

    private readonly ConnectionLimits _limits = new(OpenFileLimit.Value, OpenFileLimit.CountOpen(), settings.MaxConnections);

    /// <summary>Guards the silo port and the gateway. Must be registered before all other connection middleware.</summary>
    public static void Configure(ISiloBuilder silo)
    {
        silo.Services.AddSingleton<ConnectionLog>();
        silo.Services.AddSingleton<PortGuards>();
        silo.Configure<SiloConnectionOptions>(o =>
        {
            o.ConfigureSiloInboundConnection(connections => Use(connections, NodePort.Nodes));
            o.ConfigureGatewayInboundConnection(connections => Use(connections, NodePort.Clients));
        });
    }

    public static void Use(IConnectionBuilder connections, NodePort port, IServiceProvider? node = null)
    {
        PortGuard guard = (node ?? connections.ApplicationServices).GetRequiredService<PortGuards>().Create(port);
        connections.Use(next => context => guard.OnConnectionAsync(context, next));
    }

    public PortGuard Create(NodePort port, bool closesStrangers = false) =>
        new(port, _limits, log, Silence)
        {
            ClosesStrangers = closesStrangers,
            Proxies = port == NodePort.Nodes ? [] : ProxyList.Parse(settings.Proxies),
        };
}
