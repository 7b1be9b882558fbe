using Lattice.Embedded.Requests;
using Lattice.Embedded.Security;
using Lattice.Node.Admission;
using Lattice.Node.Hosting;
using Lattice.Node.LifeCycle;
using Lattice.Node.Settings;
using Lattice.Protocol.Tls;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;

namespace Lattice.Embedded.Hosting;

/// <summary>Configures authentication and TLS of a silo from <c>[security]</c>.</summary>
internal static class SecurityWiring
{
    public static void Configure(ISiloBuilder silo, NodeSettings settings)
    {
        SecuritySettings security = settings.Security;
        silo.Services.AddSingleton<IConfigurationValidator, ExposureValidator>();
        silo.Services.AddSingleton<GatewayCallers>();
        silo.Services.AddSingleton<ClusterAddresses>();
        silo.Services.AddSingleton<GatewayGuard>();
        silo.Services.AddSingleton<RequestReceiver>();
        silo.Services.AddSingleton<SecurityFileWatch>().AddSingleton<INodeCredentials, NodeCredentials>();
        if (Protection.Of(security).Length > 0)
        {
            silo.Services.AddHostedService(services => services.GetRequiredService<SecurityFileWatch>());
        }

        silo.Services.AddHostedService<SecurityWarnings>();
        ConnectionGuards.AddTo(silo.Services, security);
        if (security.ServesOnlyOwnUser)
        {
            ConnectionGuards.AdmitOnlyOwnUser(silo.Services, settings.Storage.DataDirectory);
        }

        if (security.TokensFile.Length > 0)
        {
            silo.Services.AddSingleton(new TokenFile(security.TokensFile)).AddSingleton<ITokenFile, WatchedTokenFile>().AddTokenChecks();
            silo.AddIncomingGrainCallFilter<AccessFilter>();
        }

        silo.Configure<SiloConnectionOptions>(o =>
        {
            o.ConfigureGatewayInboundConnection(connection => OwnUserGuard.Mark(connection, connection.ApplicationServices));
            o.ConfigureGatewayInboundConnection(connection => connection.UseMiddleware<RequestReceiver>());

            // Required even without authentication, because some invalid messages would end the process.
            o.ConfigureGatewayInboundConnection(connection => connection.UseMiddleware<GatewayGuard>());
        });
    }

    /// <summary>Reads all files, so that errors are reported before the node listens.</summary>
    public static void Check(IServiceProvider services)
    {
        services.GetService<TlsFiles>()?.RequireAccepted();
        services.GetService<ClusterSecret>();
        services.GetService<TokenStore>();
        services.GetService<OwnUserGuard>();
    }

    /// <summary>Opens the node's data, and checks that the node has the protections which its cluster requires.</summary>
    public static void CheckAgainstCluster(IServiceProvider services) => services.GetService<INodeStart>()?.RequireProtections();
}
