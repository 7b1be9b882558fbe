using System.Net.Security;
using Lattice.Embedded.Connections;
using Lattice.Embedded.Security;
using Lattice.Silo.Configuration;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Silo.Security;

/// <summary>Gives a further listener for clients the limits, the TLS and the check of the user of the gateway.</summary>
internal static class ClientPort
{
    /// <param name="connections">Connection pipeline of the listener.</param>
    /// <param name="node">Services of the node.</param>
    /// <param name="port">The port for which metrics and log count its connections.</param>
    /// <param name="what">Describes a connection for the log.</param>
    /// <param name="protocols">Application protocols that TLS negotiates; null: none.</param>
    public static void Guard(
        IConnectionBuilder connections,
        IServiceProvider node,
        NodePort port,
        string what,
        List<SslApplicationProtocol>? protocols
    )
    {
        SecuritySettings security = node.GetRequiredService<NodeSettings>().Security;
        PortGuard guard = node.GetRequiredService<PortGuards>().Create(port, closesStrangers: security.TokensFile.Length > 0);
        connections.Use(next => context => guard.OnConnectionAsync(context, next));
        node.GetService<TlsEndpoints>()?.Guard(connections, ConnectionGuards.ClientsOf(security), what, protocols);
        OwnUserGuard.Mark(connections, node);
    }
}
