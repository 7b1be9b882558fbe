using Lattice.Bench.Peers.Lattices;

namespace Lattice.Bench.Peers.Etcd;

/// <summary>Lattice through its etcd endpoint, with the same client as etcd.</summary>
internal sealed class LatticeEtcdPeer(string folder, LatticeSetup setup) : IReplicatedPeer
{
    public const string PeerName = "lattice-etcd";

    private readonly LatticePeer _nodes = new(folder, setup) { ServesEtcd = true };

    public string Name => PeerName;

    public string Description => $"{_nodes.Description}; one gRPC connection to each node's etcd endpoint";

    public string Address => string.Join(',', Enumerable.Range(1, setup.Nodes).Select(node => $"http://{_nodes.EtcdAddress(node)}"));

    public Task StartAsync(CancellationToken cancellation) => _nodes.StartAsync(cancellation);

    public LocalProcesses Processes => _nodes.Processes;

    public Task<int> LeaderAsync(int silent, CancellationToken cancellation) => _nodes.LeaderAsync(silent, cancellation);

    public Task RestartAsync(int node, CancellationToken cancellation) => _nodes.RestartAsync(node, cancellation);

    public ValueTask DisposeAsync() => _nodes.DisposeAsync();
}
