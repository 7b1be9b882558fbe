using Lattice.Node.Hosting;
using Lattice.Node.Verifiers;
using Microsoft.Extensions.Logging;

namespace Lattice.NodeSimulation.Nodes;

/// <summary>The verifier grains. Each stays on the node that asks it.</summary>
internal sealed class LocalVerifiers(IServiceProvider services, ILogger<LocalVerifiers> logger) : IVerifiers
{
    private readonly Dictionary<uint, GroupVerifier> _verifiers = [];

    public async ValueTask<VerifierReport> CompareAsync(uint group) => await Of(group).CompareIfDueAsync();

    public async ValueTask<IncidentHistory> IncidentsAsync(uint group) => await Of(group).IncidentsAsync();

    public IStateStore<IncidentContent> OpenStore(uint group) => RecordStorage.Open<IncidentContent>(services, $"incidents/{group}");

    private GroupVerifier Of(uint group) =>
        _verifiers.GetValueOrDefault(group) ?? (_verifiers[group] = GroupVerifier.Create(services, group, logger));
}
