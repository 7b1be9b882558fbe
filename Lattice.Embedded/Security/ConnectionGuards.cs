using Lattice.Node.Admission;
using Lattice.Protocol.Tls;
using Lattice.Silo.Configuration;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;

namespace Lattice.Embedded.Security;

/// <summary>Encrypts the connections of a silo and requires the cluster's secret, also on silos that are no nodes.</summary>
internal static partial class ConnectionGuards
{
    public static void AddTo(IServiceCollection services, SecuritySettings security)
    {
        services.TryAddSingleton<AccessLog>();
        if (security.Tls is not null)
        {
            AddTls(services, security.Tls, ClientsOf(security));
        }

        if (security.ClusterSecretFile.Length > 0)
        {
            services.AddSingleton(_ => ClusterSecret.Read(security.ClusterSecretFile));
            services.AddSingleton<SiloConnectionGuard>();
            services.AddSingleton<OutgoingSiloConnectionGuard>();
        }

        services.Configure<SiloConnectionOptions>(o =>
        {
            o.ConfigureSiloInboundConnection(ProtectIncoming);
            o.ConfigureSiloOutboundConnection(ProtectOutgoing);
        });
    }

    /// <summary>Adds the <see cref="OwnUserGuard"/>.</summary>
    /// <param name="services">Those of the silo.</param>
    /// <param name="dataDirectory">That of the node; null for a silo without a node.</param>
    public static void AdmitOnlyOwnUser(IServiceCollection services, string? dataDirectory) =>
        services.AddSingleton(provided => new OwnUserGuard(provided.GetRequiredService<AccessLog>(), dataDirectory));

    /// <summary>Adds TLS, the proof of the secret and the check of the user to the port of nodes, if they apply.</summary>
    public static void ProtectIncoming(IConnectionBuilder connections)
    {
        const string What = "a connection to the port of nodes";
        connections.ApplicationServices.GetService<TlsEndpoints>()?.Guard(connections, TlsPeer.Node, What);
        if (connections.ApplicationServices.GetService<SiloConnectionGuard>() is not null)
        {
            connections.UseMiddleware<SiloConnectionGuard>();
        }

        OwnUserGuard.Close(connections, What);
    }

    /// <summary>Adds the check of the user, TLS and the proof of the secret to a connection to another node, if they apply.</summary>
    public static void ProtectOutgoing(IConnectionBuilder connection)
    {
        OwnUserGuard.CheckOutgoing(connection);
        connection.ApplicationServices.GetService<TlsEndpoints>()?.Encrypt(connection);
        if (connection.ApplicationServices.GetService<OutgoingSiloConnectionGuard>() is not null)
        {
            connection.UseMiddleware<OutgoingSiloConnectionGuard>();
        }
    }

    /// <summary>The peers that the ports for clients accept.</summary>
    public static TlsPeer ClientsOf(SecuritySettings security) =>
        security.AcceptsClientsWithoutCertificate ? TlsPeer.OptionalClient : TlsPeer.Client;

    private static void AddTls(IServiceCollection services, TlsSettings tls, TlsPeer clients)
    {
        services.AddSingleton(provided =>
        {
            ILogger logger = provided.GetRequiredService<ILoggerFactory>().CreateLogger(typeof(TlsFiles).FullName!);
            return new TlsFiles(tls.CertificateFile, tls.KeyFile, tls.AuthorityFile, problem => LogNotRenewed(logger, problem))
            {
                IsOfNode = true,
            };
        });
        services.AddSingleton<TlsEndpoints>();
        services.Configure<SiloConnectionOptions>(o =>
            o.ConfigureGatewayInboundConnection(c =>
                c.ApplicationServices.GetRequiredService<TlsEndpoints>().Guard(c, clients, "a connection to the gateway")
            )
        );
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "{Problem} The previous certificates stay in use")]
    private static partial void LogNotRenewed(ILogger logger, string problem);
}
