using Lattice.Client;
using Lattice.Embedded.Hosting;
using Lattice.Embedded.Membership;
using Lattice.Node.Hosting;
using Lattice.Node.Routing;
using Lattice.Silo;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Networking.Shared;

namespace Lattice.Embedded.Embedding;

/// <summary>
/// Adds a node to an application's silo and leaves the rest of the silo as the application configures it. What a node needs is set
/// before the application's own options, which therefore win, or checked after them.
/// </summary>
internal static class EmbeddedNode
{
    public static void AddTo(ISiloBuilder silo, LatticeOptions options, IServerFeatures server)
    {
        ThrowIfAdded(silo.Services);
        NodeSettings settings = OptionSettings.Read(options);
        var endpoints = new SiloEndpoints(settings, options.Peers.FirstOrDefault(p => p.Id == settings.Node));
        IServiceCollection services = silo.Services;
        services.SetDefault<EndpointOptions>(endpoints);
        services.AddSingleton<IPostConfigureOptions<EndpointOptions>>(endpoints);
        services.SetDefault<SocketConnectionOptions>(o => o.NoDelay = settings.TcpNoDelay);
        services.SetDefault<ClusterMembershipOptions>(OrleansWiring.DetectFailures);

        // Nodes find each other in the membership by the names of their silos.
        services.PostConfigure<SiloOptions>(o => o.SiloName = NodeInfo.SiloName(settings.Node));
        services.AddSingleton(provided =>
        {
            CreateDataDirectory(settings.Storage.DataDirectory);
            return endpoints.Complete(provided.GetRequiredService<IOptions<EndpointOptions>>().Value);
        });
        services.AddSingleton(provided => new NodeInfo(provided.GetRequiredService<NodeSettings>(), TimeProvider.System.GetUtcNow()));
        services.AddSingleton<IPostConfigureOptions<LatticeClientOptions>, LocalGateway>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, SecurityFilesStartCheck>();
        services.AddSingleton<IConfigurationValidator>(new SiloNameValidator(services));
        if (options.DataDirectory is null)
        {
            services.AddSingleton<IConfigurationValidator>(provided => new ContainerFolderValidator(
                settings.Storage.DataDirectory,
                provided.GetService<ProcessSurroundings>() ?? ProcessSurroundings.Current,
                provided.GetRequiredService<IHostEnvironment>()
            ));
            services.AddSingleton(provided =>
                ActivatorUtilities.CreateInstance<DevelopmentFolderWarning>(provided, settings.Storage.DataDirectory)
            );
            services.AddHostedService(provided => provided.GetRequiredService<DevelopmentFolderWarning>());
        }

        OrleansWiring.AddTransportAndClocks(services);
        AddMembership(silo, isChosen: options.Membership is not { Provider: null, Connection: null });
        server.PrepareDatabaseAtStart(services, settings);
        silo.AddNode(settings, server);
    }

    /// <summary>Reports a second call of <c>AddLattice</c> or <c>JoinLattice</c> on one silo.</summary>
    public static void ThrowIfAdded(IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(ISystemRecords)))
        {
            throw new OrleansConfigurationException(
                "This silo has a second call of AddLattice or JoinLattice, but it is either one node or none. Remove one call."
            );
        }
    }

    /// <summary>Creates the directory before the node uses it, so that an error names the option.</summary>
    private static void CreateDataDirectory(string path)
    {
        try
        {
            Directory.CreateDirectory(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new OrleansConfigurationException(
                $"The node cannot create DataDirectory of AddLattice: {e.Message} Create it for the user that runs the application, "
                    + "or choose another one.",
                e
            );
        }
    }

    /// <summary>Uses the application's clustering, unless it has none or the options choose another one.</summary>
    private static void AddMembership(ISiloBuilder silo, bool isChosen)
    {
        OrleansWiring.AddSystemGroup(silo.Services);
        if (!isChosen)
        {
            // Another table that is added later replaces this one.
            silo.Services.TryAddSingleton<IMembershipTable>(provided => provided.GetRequiredService<ReplicatedMembershipTable>());
            return;
        }

        silo.Services.AddSingleton<IMembershipTable>(provided => provided.GetRequiredService<ReplicatedMembershipTable>());
        silo.Services.AddSingleton<IConfigurationValidator, ClusteringValidator>();
    }
}
