using Lattice.Core.Disk;
using Lattice.Core.Hosting;
using Lattice.Embedded.Membership;
using Lattice.Node.LifeCycle;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Embedded.Hosting;

/// <summary>
/// Opens the node of a silo, once. <c>lattice start</c> awaits that. In an application, Orleans creates all its services before any
/// asynchronous step of the start, so the first one that needs the node has to block.
/// </summary>
internal sealed class NodeOpening(
    NodeLifeCycle lifeCycle,
    SiloEquipment equipment,
    NodeSettings settings,
    IServerFeatures server,
    IOptions<ClusterOptions> cluster,
    IStandbyEquipment? standby = null
)
{
    private readonly Lock _gate = new();
    private Task<(ReplicaHost Replicas, int Generation)>? _opened;

    public ReplicaHost Replicas => Begin().GetAwaiter().GetResult().Replicas;

    /// <summary>Generation of the node's silo (<see cref="SiloGeneration"/>).</summary>
    public int Generation => Begin().GetAwaiter().GetResult().Generation;

    public Task OpenAsync() => Begin();

    private Task<(ReplicaHost Replicas, int Generation)> Begin()
    {
        lock (_gate)
        {
            return _opened ??= OpenOnceAsync();
        }
    }

    private async Task<(ReplicaHost, int)> OpenOnceAsync()
    {
        new RestoreAtStart(settings, new PhysicalDisk()).NoteStart();
        await lifeCycle.OpenAsync(equipment, standby).ConfigureAwait(false);
        int generation = SiloGeneration.Next(
            lifeCycle.Replicas.Disk,
            settings.Storage.DataDirectory,
            SiloAddress.AllocateNewGeneration(),
            () => server.FindLatestGeneration(settings, cluster.Value.ClusterId)
        );
        return (lifeCycle.Replicas, generation);
    }
}
