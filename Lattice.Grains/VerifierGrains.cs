using Lattice.Node.Hosting;
using Lattice.Node.Verifiers;
using Microsoft.Extensions.Logging;

namespace Lattice.Grains;

internal sealed class VerifierGrains(IGrainFactory grains, IServiceProvider services, TimeProvider time, ILogger<VerifierGrain> logger)
    : IVerifiers
{
    private const string WithoutStorage = "Incidents cannot be stored and are kept in memory.";

    public ValueTask<VerifierReport> CompareAsync(uint group) => Of(group).Compare();

    public ValueTask<IncidentHistory> IncidentsAsync(uint group) => Of(group).Incidents();

    public IStateStore<IncidentContent> OpenStore(uint group) =>
        new GrainStateStore<IncidentContent>(
            LatticeStorage.Find(services),
            Of(group).GetGrainId(),
            "incidents",
            WithoutStorage,
            time,
            logger
        );

    private IVerifierGrain Of(uint group) => grains.GetGrain<IVerifierGrain>(group);
}
