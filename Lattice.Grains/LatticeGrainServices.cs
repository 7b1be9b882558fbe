using Lattice.Grains.Placement;
using Lattice.Node.Operations;
using Lattice.Node.Peers;
using Lattice.Node.Verifiers;
using Lattice.Protocol.Peers;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Runtime.GrainDirectory;

namespace Lattice.Grains;

/// <summary>What a silo uses of the grains and grain services.</summary>
public static class LatticeGrainServices
{
    /// <summary>Registers them on a silo that has the services of a node.</summary>
    public static ISiloBuilder AddLatticeGrains(this ISiloBuilder silo)
    {
        silo.AddGrainService<ReplicaService>();
        silo.AddGrainService<OperatorService>();
        silo.AddOutgoingGrainCallFilter<HistoryCallFilter>().AddIncomingGrainCallFilter<HistoryCallFilter>();
        silo.Services.AddSingleton<IGrainDirectoryResolver, LocalGrainDirectoryResolver>();
        silo.Services.AddSingleton<IGrainTypeProvider, NodeGrainTypes>();
        silo.Services.AddSingleton<IOperations, AdminGrainClient>();
        silo.Services.AddSingleton<IShards, ShardGrains>();
        silo.Services.AddSingleton<IVerifiers, VerifierGrains>();
        silo.Services.AddSingleton<SiloDirectory>()
            .AddSingleton<IPeerProcesses>(static services => services.GetRequiredService<SiloDirectory>())
            .AddSingleton<IMembershipRoutes>(static services => services.GetRequiredService<SiloDirectory>());
        return silo;
    }

    /// <summary>Lets a silo without a node tell the nodes that it stops.</summary>
    public static ISiloBuilder AddLatticeStopService(this ISiloBuilder silo) => silo.AddGrainService<StopService>();

    /// <summary>Returns the names of the other silos that stop.</summary>
    public static Task<string[]> FindStoppingSilosAsync(this IServiceProvider silo, CancellationToken cancellation) =>
        new StoppingSilos(silo).FindAsync(cancellation);
}
