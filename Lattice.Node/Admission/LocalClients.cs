using BitFaster.Caching;
using BitFaster.Caching.Lru;
using Lattice.Client;
using Lattice.Node.Calls;
using Lattice.Node.Hosting;
using Lattice.Node.Routing;
using Microsoft.Extensions.DependencyInjection;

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

    /// <summary>Creates a client that needs no token, for requests that the node makes itself or has authorized already.</summary>
    /// <param name="node">The node's services.</param>
    /// <param name="countsReads">Whether its reads show as load of clients.</param>
    /// <param name="seesErased">Whether it passes the <see cref="IErasureGate"/>.</param>
    public static LatticeClient CreateOwn(IServiceProvider node, bool countsReads, bool seesErased = false)
    {
        var open = new RequestPipeline(
            node.GetRequiredService<ShardRouter>(),
            node.GetRequiredService<CallDispatcher>(),
            node.GetRequiredService<TopologySource>(),
            node.GetRequiredService<PageAdmission>(),
            seesErased ? null : node.GetRequiredService<IErasureGate>()
        )
        {
            CountsReads = countsReads,
        };
        return new LocalClients(open, node.GetRequiredService<NodeInfo>()).Create(new ClientIdentity(null, null, "node"));
    }

    public LatticeClient For(ClientIdentity identity) => _clients.GetOrAdd(identity, static (key, self) => self.Create(key), this);

    public Task DrainAsync() => Task.WhenAll(_clients.Select(entry => entry.Value.DrainAsync()));

    private LatticeClient Create(ClientIdentity identity) =>
        new(
            new LatticeClientOptions { ClusterName = node.ClusterName, Gateways = { node.Settings.Self.Gateway } },
            new PipelineGateway(pipeline, node.Node, identity)
        );
}
