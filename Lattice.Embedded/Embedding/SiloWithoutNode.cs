using Lattice.Embedded.Hosting;
using Lattice.Embedded.Membership;
using Lattice.Embedded.Peers;
using Lattice.Embedded.Security;
using Lattice.Grains;
using Lattice.Node.Routing;
using Lattice.Protocol.Streams;
using Lattice.Silo;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;

namespace Lattice.Embedded.Embedding;

/// <summary>Lets a silo that is no node join the nodes: by their membership table, and with their secret and certificates.</summary>
internal static class SiloWithoutNode
{
    public static void AddTo(ISiloBuilder silo, LatticeOptions options)
    {
        EmbeddedNode.ThrowIfAdded(silo.Services);
        NodeSettings settings = OptionSettings.ReadWithoutNode(options);
        IServiceCollection services = silo.Services;
        services.SetDefault<ClusterMembershipOptions>(OrleansWiring.DetectFailures);
        services.AddSingleton<IConfigurationValidator, OtherSiloNameValidator>();
        bool hasCredentials = settings.Security is { Tls: not null } or { ClusterSecretFile.Length: > 0 };
        if (hasCredentials)
        {
            services.SetDefault<EndpointOptions>(o => o.GatewayPort = 0);
            services.AddSingleton<IConfigurationValidator, NoGatewayValidator>();
        }

        silo.AddLatticeStopService();
        services.AddHostedService<DeactivationTime>();
        ConnectionGuards.AddTo(services, settings.Security);
        if (!hasCredentials && !settings.Security.AllowsInsecure)
        {
            AdmitOnlyOwnUser(services);
        }

        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, SecurityFilesStartCheck>();
        services.AddSingleton<FrameConnector>();
        services.AddSingleton<ISystemRecords>(provided => new RemoteSystemGroup(
            settings.Cluster.Name,
            settings.Cluster.Peers.ToDictionary(peer => peer.Id, peer => NetworkAddress.Parse(peer.Address).ToEndPoint()),
            provided.GetRequiredService<FrameConnector>(),
            provided.GetRequiredService<TimeProvider>()
        ));
        services.AddSingleton(provided => new ReplicatedMembershipTable(
            provided.GetRequiredService<ISystemRecords>(),
            provided.GetRequiredService<ILocalSiloDetails>(),
            provided.GetRequiredService<IHostApplicationLifetime>(),
            provided.GetRequiredService<TimeProvider>(),
            provided.GetRequiredService<ILogger<ReplicatedMembershipTable>>()
        )
        {
            MayStartAlone = false,
        });
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provided => provided.GetRequiredService<ReplicatedMembershipTable>());

        // The application's clustering takes precedence, as on nodes.
        services.TryAddSingleton<IMembershipTable>(provided => provided.GetRequiredService<ReplicatedMembershipTable>());
    }

    /// <summary>The silo passes calls on to the grains of the nodes, so it has to be as closed as they are.</summary>
    private static void AdmitOnlyOwnUser(IServiceCollection services)
    {
        services.AddSingleton<IConfigurationValidator, LoopbackOnlyValidator>();
        ConnectionGuards.AdmitOnlyOwnUser(services, dataDirectory: null);
        services.Configure<SiloConnectionOptions>(o =>
            o.ConfigureGatewayInboundConnection(connections => OwnUserGuard.Close(connections, "a connection to the gateway"))
        );
    }
}
