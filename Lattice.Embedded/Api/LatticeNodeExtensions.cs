using Lattice.Client;
using Lattice.Core.Disk;
using Lattice.Embedded.Connections;
using Lattice.Embedded.Embedding;
using Lattice.Embedded.Hosting;
using Lattice.Embedded.Peers;
using Lattice.Grains;
using Lattice.Node;
using Lattice.Node.Hosting;
using Lattice.Node.LifeCycle;
using Lattice.Protocol;
using Lattice.Silo;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Hosting;

/// <summary>
/// Adds a Lattice node to an Orleans silo: for <c>lattice start</c>, and for applications that host a node beside their own
/// grains.
/// </summary>
public static class LatticeNodeExtensions
{
    /// <summary>Adds a node that is a cluster of its own, for development.</summary>
    /// <inheritdoc cref="AddLattice(ISiloBuilder, Action{LatticeOptions})"/>
    public static ISiloBuilder AddLattice(this ISiloBuilder silo) => silo.AddLattice(static _ => { });

    /// <summary>
    /// Adds a Lattice node to the application's silo. The silo keeps the application's cluster id, service id and clustering. If the
    /// application configures no clustering, the Lattice cluster stores Orleans' membership table. The order of this and other calls
    /// does not matter.
    /// </summary>
    /// <param name="silo">The silo. Its name becomes <c>node-N</c>.</param>
    /// <param name="configure">Sets the options.</param>
    /// <returns>The same silo.</returns>
    /// <exception cref="OrleansConfigurationException">An option is missing, is invalid, or needs another package.</exception>
    public static ISiloBuilder AddLattice(this ISiloBuilder silo, Action<LatticeOptions> configure)
    {
        var options = new LatticeOptions();
        configure(options);
        EmbeddedNode.AddTo(silo, options, ServerFeatures.OfApplication);
        return silo;
    }

    /// <summary>
    /// Lets a silo join a cluster whose other silos are Lattice nodes, without a node of its own. It uses the nodes' membership table,
    /// unless the application configures clustering.
    /// </summary>
    /// <param name="silo">The silo.</param>
    /// <param name="configure">
    /// Sets <see cref="LatticeOptions.Peers"/>, and <see cref="LatticeOptions.ClusterName"/> and <see cref="LatticeOptions.Security"/> as
    /// on the nodes. The other options have no effect.
    /// </param>
    /// <returns>The same silo.</returns>
    /// <exception cref="OrleansConfigurationException">An option is missing or invalid.</exception>
    public static ISiloBuilder JoinLattice(this ISiloBuilder silo, Action<LatticeOptions> configure)
    {
        var options = new LatticeOptions();
        configure(options);
        SiloWithoutNode.AddTo(silo, options);
        return silo;
    }

    /// <summary>
    /// Configures the silo as a Lattice node from a configuration file: addresses, membership and grains. Cluster id and service id
    /// become the name of the cluster. At the start, missing tables of the membership database are created. The application's host
    /// sets the shutdown timeout; the transfer of leaderships needs up to two seconds of it.
    /// </summary>
    public static ISiloBuilder AddLattice(this ISiloBuilder silo, NodeSettings settings)
    {
        if (settings.Standby.IsOn)
        {
            throw new OrleansConfigurationException(
                $"{settings.File} has [standby] source, and only 'lattice start' runs a standby. This node would begin an empty cluster."
            );
        }

        silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, SecurityFilesStartCheck>();
        ServerFeatures.OfApplication.PrepareDatabaseAtStart(silo.Services, settings);
        silo.Services.AddSingleton<IPostConfigureOptions<LatticeClientOptions>, LocalGateway>();
        ReleasedGrainStorage.AddTo(silo.Services);
        ReplacedServiceIdCheck.AddTo(silo.Services, settings.Cluster.Name);
        return silo.AddPreparedLattice(settings, ServerFeatures.OfApplication);
    }

    /// <summary>
    /// Like <see cref="AddLattice(ISiloBuilder, NodeSettings)"/>, for hosts that have already prepared the membership database.
    /// </summary>
    /// <param name="silo">The silo.</param>
    /// <param name="settings">Settings of the node.</param>
    /// <param name="server">The parts that need more packages.</param>
    /// <param name="pageAddress">host:port of the status page; empty: the host serves none.</param>
    internal static ISiloBuilder AddPreparedLattice(
        this ISiloBuilder silo,
        NodeSettings settings,
        IServerFeatures server,
        string pageAddress = ""
    )
    {
        OrleansWiring.Configure(silo, settings);
        silo.Services.AddSingleton(TimeProvider.System);
        silo.Services.AddSingleton(settings);
        silo.Services.AddSingleton(new NodeInfo(settings, TimeProvider.System.GetUtcNow()) { PageAddress = pageAddress });
        return silo.AddNode(settings, server);
    }

    /// <summary>Adds the node. The caller registers <see cref="NodeSettings"/> and <see cref="NodeInfo"/>.</summary>
    internal static ISiloBuilder AddNode(this ISiloBuilder silo, NodeSettings settings, IServerFeatures server)
    {
        PortGuards.Configure(silo);
        SecurityWiring.Configure(silo, settings);
        silo.Services.AddLatticeNode().AddSingleton<NodeInProcess>();
        silo.AddLatticeGrains();
        PeerWiring.Configure(silo);
        silo.Services.AddSingleton<StartReporter>();
        silo.Services.AddSingleton(services => new NodeLifeCycle(
            services.GetRequiredService<NodeInfo>(),
            new PhysicalDisk(),
            TimeProvider.System,
            services.GetRequiredService<ILogger<NodeLifeCycle>>()
        ));
        silo.Services.AddSingleton<SiloEquipment>().AddSingleton<NodeOpening>();
        silo.Services.AddSingleton(services => services.GetRequiredService<NodeOpening>().Replicas);
        silo.Services.AddSingleton<ILocalSiloDetails>(services =>
            ActivatorUtilities.CreateInstance<NodeSiloDetails>(services, new Lazy<NodeOpening>(services.GetRequiredService<NodeOpening>))
        );
        silo.Services.AddHostedService<BootstrapSettingsCheck>();
        silo.Services.AddSingleton<FatalReason>();
        silo.Services.AddSingleton<IFatalErrorHandler, SiloFatalErrors>();
        silo.Services.AddHostedService<DeactivationTime>();
        silo.Services.AddSingleton<ReplicaHostLifetime>();
        silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(services => services.GetRequiredService<ReplicaHostLifetime>());
        silo.Services.AddSingleton<IHostedService>(services => services.GetRequiredService<ReplicaHostLifetime>());

        // Added last, so that the endpoints stop while the replicas still run.
        silo.Services.AddSingleton(server);
        server.AddTo(silo, settings);
        return silo;
    }
}
