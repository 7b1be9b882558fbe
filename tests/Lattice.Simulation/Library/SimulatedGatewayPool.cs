using Lattice.Client;
using Lattice.Client.Core.Gateways;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Library;

/// <summary>A client's connections to all nodes.</summary>
internal sealed class SimulatedGatewayPool(SimulatedCluster cluster, SeededRandom random) : IGatewayPool
{
    private long _callsLeft = long.MaxValue;

    /// <summary>Whether the client can send nothing any more, as if its process had died.</summary>
    public bool IsCut => _callsLeft <= 0;

    /// <summary>Connects to a node.</summary>
    public Func<int, IGateway> Connect { get; init; } = node => new SimulatedGateway(cluster, node);

    public IEnumerable<NodeGateway> Connected => [];

    public bool IsDisposed => false;

    public bool IsStarted => true;

    public LatticeAccessException? Refusal => null;

    /// <summary>Creates a client of the product for a simulated cluster.</summary>
    public static LatticeClient CreateClient(
        SimulatedCluster cluster,
        SeededRandom random,
        Action<LatticeClientOptions>? configure = null
    ) => new SimulatedGatewayPool(cluster, random).CreateClient(configure);

    public void CutAfter(int calls) => _callsLeft = calls;

    public LatticeClient CreateClient(Action<LatticeClientOptions>? configure)
    {
        LatticeClientOptions options = new() { Gateways = { "simulated:1" }, Runtime = new SimulatedClientRuntime(cluster.Clock, random) };
        configure?.Invoke(options);
        return new LatticeClient(options, this);
    }

    public Task ConnectAsync(CancellationToken cancellation) => Task.CompletedTask;

    public IGateway? Choose(int preferred, IGateway? not)
    {
        if (_callsLeft-- <= 0)
        {
            return null;
        }

        List<int> nodes = [.. cluster.Gateways.Where(node => node != not?.Node && cluster[node].Process is not null)];
        return nodes.Count == 0 ? not : Connect(nodes.Contains(preferred) ? preferred : random.Pick(nodes));
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
