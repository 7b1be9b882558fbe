using BitFaster.Caching;
using BitFaster.Caching.Lru;
using Lattice.Client;
using Lattice.Node.Hosting;

namespace Lattice.Node.Admission;

/// <summary>
/// Clients that act for callers without one, such as those of the HTTP API. The requests of one identity share a client, and so its
/// batches and sessions. A client owns no connection, so one that leaves the cache just completes its requests. Thread-safe.
/// </summary>
internal sealed class LocalClients(RequestPipeline pipeline, NodeInfo node) : ILocalClients
{
    private const int MaxClients = 1024;

    // A client keeps the owner of its leases from its first request, and a certificate may get another token.
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(5);

    private readonly ICache<ClientIdentity, LatticeClient> _clients = new ConcurrentLruBuilder<ClientIdentity, LatticeClient>()
        .WithCapacity(MaxClients)
        .WithExpireAfterWrite(Lifetime)
        .Build();

    public LatticeClient For(ClientIdentity identity) => _clients.GetOrAdd(identity, static (key, self) => self.Create(key), this);

    public Task DrainAsync() => Task.WhenAll(_clients.Select(entry => entry.Value.DrainAsync()));

    private LatticeClient Create(ClientIdentity identity) =>
        new(
            new LatticeClientOptions { ClusterName = node.ClusterName, Gateways = { node.Settings.Self.Gateway } },
            new PipelineGateway(pipeline, node.Node, identity)
        );
}
