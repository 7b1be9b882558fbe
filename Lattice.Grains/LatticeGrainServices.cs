using Lattice.Grains.Placement;
using Lattice.Node.Operations;
using Lattice.Node.Verifiers;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Runtime.GrainDirectory;
using Orleans.Runtime.Hosting;

namespace Lattice.Grains;

/// <summary>Registers the grains on a silo that has the services of a node.</summary>
internal static class LatticeGrainServices
{
    public static ISiloBuilder AddLatticeGrains(this ISiloBuilder silo)
    {
        silo.AddGrainService<ReplicaService>();
        silo.AddGrainService<OperatorService>();
        silo.AddOutgoingGrainCallFilter<HistoryCallFilter>().AddIncomingGrainCallFilter<HistoryCallFilter>();
        silo.AddGrainDirectory(LocalGrainDirectory.Name, static (_, _) => new LocalGrainDirectory());
        silo.Services.AddSingleton<IGrainDirectoryResolver, LocalGrainDirectoryResolver>();
        silo.Services.AddSingleton<IGrainTypeProvider, NodeGrainTypes>();
        silo.Services.AddSingleton<IOperations, AdminGrainClient>();
        silo.Services.AddSingleton<IVerifiers, VerifierGrains>();
        return silo;
    }
}
