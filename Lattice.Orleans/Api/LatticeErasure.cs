using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.Erasures;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Orleans;

/// <summary>Erases grains for good, as <c>lattice grains erase</c> does. It is a service of the silo.</summary>
public sealed class LatticeErasure
{
    private readonly IServiceProvider _services;

    internal LatticeErasure(IServiceProvider services) => _services = services;

    private ClusterOptions Cluster => _services.GetRequiredService<IOptions<ClusterOptions>>().Value;

    /// <summary>
    /// Removes all data of up to 100 grains, and deactivates them. No restore brings it back. The grains can store nothing for an hour.
    /// After any failure, call it again.
    /// </summary>
    /// <param name="grains">The grains, such as all those of one customer.</param>
    /// <param name="streams">The streams whose events and subscriptions are removed. It may be empty.</param>
    /// <param name="cancellation">Ends the wait. The nodes complete an erasure that has begun to delete.</param>
    /// <returns>The number of the removed records of each kind, such as <c>state</c> or <c>reminder</c>.</returns>
    /// <exception cref="InvalidOperationException">It was refused, for example because a transaction is not confirmed yet.</exception>
    public async Task<IReadOnlyDictionary<string, long>> EraseAsync(
        IEnumerable<GrainId> grains,
        IEnumerable<StreamId> streams,
        CancellationToken cancellation = default
    )
    {
        string[] ids = [.. grains.Select(grain => $"{grain}").Distinct()];
        StreamName[] names = [.. streams.Select(stream => StreamName.Parse($"{stream}")!)];
        List<GrainErasure> erasures = [];
        foreach (LatticeProviderOptions cluster in DataClusters.Of(_services))
        {
            ILatticeClient client = await _services.GetRequiredService<ProviderClients>().GetAsync(cluster).ConfigureAwait(false);
            ErasurePlan plan = await ErasurePlan.MakeAsync(client, Cluster.ServiceId, ids, names, cancellation).ConfigureAwait(false);
            erasures.Add(new GrainErasure(client, plan, request => ReleaseAsync(client, request, cancellation), TimeProvider.System));
        }

        Dictionary<string, long>[] removed = await Task.WhenAll(erasures.Select(erasure => erasure.RunAsync(cancellation)))
            .ConfigureAwait(false);
        return removed
            .SelectMany(kinds => kinds)
            .AggregateBy(kind => kind.Key, 0L, (sum, kind) => sum + kind.Value, StringComparer.Ordinal)
            .ToDictionary(StringComparer.Ordinal);
    }

    private async Task ReleaseAsync(ILatticeClient client, SiloRequest request, CancellationToken cancellation)
    {
        if (request.Set == Cluster.ClusterId)
        {
            await new GrainRelease(_services).RunAsync(request.Release!).ConfigureAwait(false);
            return;
        }

        var requests = new SiloRequests(client, Cluster.ServiceId, TimeProvider.System);
        if (await requests.TryReleaseAsync(request, cancellation).ConfigureAwait(false) is { } cause)
        {
            throw new LatticeException($"The records are deleted, but another set of silos may still have the grains in memory. {cause}");
        }
    }
}
