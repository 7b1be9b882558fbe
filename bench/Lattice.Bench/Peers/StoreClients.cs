using Lattice.Bench.Peers.DotNextRaft;
using Lattice.Bench.Peers.Etcd;
using Lattice.Bench.Peers.GrainStorage;
using Lattice.Bench.Peers.Lattices;
using Lattice.Bench.Peers.Valkey;
using StackExchange.Redis;

namespace Lattice.Bench.Peers;

/// <summary>Creates peers by name, and clients for them in this process or another one.</summary>
internal static class StoreClients
{
    public static IReadOnlyList<string> Names { get; } =
    [
        LatticePeer.PeerName,
        LatticePeer.OtherName,
        EtcdPeer.PeerName,
        LatticeEtcdPeer.PeerName,
        ValkeyPeer.PeerName,
        RedisPeer.PeerName,
        DotNextPeer.Unmodified,
        DotNextPeer.Synced,
        GrainStoragePeer.Lattice,
        GrainStoragePeer.Redis,
        GrainStoragePeer.PostgreSql,
        GrainStoragePeer.PostgreSqlWithStandby,
        GrainStoragePeer.None,
    ];

    /// <summary>Creates a peer without starting it.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="folder">The folder for its data.</param>
    /// <param name="lattice">Configuration of Lattice nodes.</param>
    public static IPeer Create(string name, string folder, LatticeSetup lattice) =>
        name switch
        {
            LatticePeer.PeerName or LatticePeer.OtherName => new LatticePeer(folder, lattice) { Name = name },
            EtcdPeer.PeerName => new EtcdPeer(folder, lattice.HasTls),
            LatticeEtcdPeer.PeerName => new LatticeEtcdPeer(folder, lattice),
            ValkeyPeer.PeerName => new ValkeyPeer(folder),
            RedisPeer.PeerName => new RedisPeer(folder),
            DotNextPeer.Unmodified or DotNextPeer.Synced => new DotNextPeer(name, folder),
            GrainStoragePeer.Lattice
            or GrainStoragePeer.Redis
            or GrainStoragePeer.PostgreSql
            or GrainStoragePeer.PostgreSqlWithStandby
            or GrainStoragePeer.None => new GrainStoragePeer(name, folder, lattice),
            _ => throw new ArgumentException($"There is no peer '{name}'; there are {string.Join(", ", Names)}.", nameof(name)),
        };

    /// <summary>Connects to a running peer.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="address">Its <see cref="IPeer.Address"/>.</param>
    /// <param name="cancellation">Cancels the attempt.</param>
    public static async Task<IStoreClient> ConnectAsync(string name, string address, CancellationToken cancellation) =>
        name switch
        {
            LatticePeer.PeerName or LatticePeer.OtherName => await LatticeStoreClient.ConnectAsync(address, cancellation),
            EtcdPeer.PeerName or LatticeEtcdPeer.PeerName => new EtcdStoreClient(address),
            ValkeyPeer.PeerName => new ValkeyStoreClient(address),
            RedisPeer.PeerName => new RedisStoreClient(await ConnectionMultiplexer.ConnectAsync(address)),
            DotNextPeer.Unmodified or DotNextPeer.Synced => new DotNextStoreClient(NodePorts.Parse(address)),
            _ => await GrainStorageClient.ConnectAsync(address, cancellation).ConfigureAwait(false),
        };
}
