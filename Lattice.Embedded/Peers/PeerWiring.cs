using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Protocol.Peers;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;

namespace Lattice.Embedded.Peers;

/// <summary>Connects a node to its peers through the silo's port and Orleans' membership.</summary>
internal static class PeerWiring
{
    public static void Configure(ISiloBuilder silo)
    {
        silo.Services.AddSingleton<IPeerConnector, FrameConnector>()
            .AddSingleton<FrameReceiver>()
            .AddSingleton<SiloFailureDetector>()
            .AddSingleton<IFailureDetector>(static services => services.GetRequiredService<SiloFailureDetector>())
            .AddSingleton<PeerFailureDetector>()
            .AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(static services => services.GetRequiredService<PeerFailureDetector>())
            .AddSingleton<ILifecycleParticipant<ISiloLifecycle>, StaleSiloCleanup>()
            .AddHostedService<PeerConnectionLog>()
            .AddHostedService<PeerShutdownListener>();

        // The node takes null as the absence of a database.
        silo.Services.AddSingleton(static services => (services.GetRequiredService<IMembershipTable>() as IMembershipDatabase)!);
        silo.Configure<SiloConnectionOptions>(o =>
        {
            o.ConfigureSiloInboundConnection(connection => connection.UseMiddleware<PeerFailureDetector>());
            o.ConfigureSiloInboundConnection(connection => connection.UseMiddleware<FrameReceiver>());
            o.ConfigureSiloOutboundConnection(connection => connection.UseMiddleware<PeerFailureDetector>());
        });
    }
}
