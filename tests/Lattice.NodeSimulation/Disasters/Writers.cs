using System.Text;
using Lattice.Client;
using Lattice.NodeSimulation.Nodes;
using Lattice.Simulation.Library;

namespace Lattice.NodeSimulation.Disasters;

/// <summary>A client for each node that knows only that node, and so cannot tell histories apart. Each write has its own key.</summary>
internal sealed class Writers(Silos silos, SeededRandom random)
{
    private readonly Dictionary<int, LatticeClient> _clients = [];
    private int _sent;

    /// <summary>The acknowledged writes since the last check.</summary>
    public List<AcknowledgedWrite> Acknowledged { get; } = [];

    /// <summary>The nodes whose clients pause.</summary>
    public HashSet<int> Idle { get; } = [];

    private SimulatedCluster Cluster => silos.Cluster;

    public LatticeClient ClientOf(int node)
    {
        if (!_clients.TryGetValue(node, out LatticeClient? client))
        {
            var pool = new SimulatedGatewayPool(Cluster, random.Fork()) { Connect = _ => new ClientConnection(silos, node, token: null) };
            _clients[node] = client = pool.CreateClient(options => options.RequestTimeout = TimeSpan.FromSeconds(3));
        }

        return client;
    }

    public Task RunAsync(CancellationToken stop) => Task.WhenAll(Cluster.Machines.Select(machine => RunAsync(machine.Id, stop)));

    public Task<HashSet<string>> ReadKeysAsync() =>
        Cluster.RetryAsync(async () =>
            await ClientOf(1)
                .ScanAsync(ReadOnlyMemory<byte>.Empty)
                .Select(found => Encoding.UTF8.GetString(found.Key.Span))
                .ToHashSetAsync()
        );

    private async Task RunAsync(int node, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            if (!Idle.Contains(node))
            {
                await TryWriteAsync(new AcknowledgedWrite($"key-{++_sent}", node, Cluster.Clock.Now));
            }

            await Cluster.DelayAsync(1 + random.Exponential(250));
        }
    }

    private async Task TryWriteAsync(AcknowledgedWrite write)
    {
        try
        {
            await ClientOf(write.Node).PutAsync(write.Key, "value");
            Acknowledged.Add(write);
            Cluster.Trace.Line(write.Node, $"acknowledges {write.Key}");
        }
        catch (LatticeException e) when (ClusterTasks.IsExpected(e))
        {
            Cluster.Coverage.Count("histories: failed writes");
        }
    }
}

/// <param name="Node">The node that has acknowledged it.</param>
internal sealed record AcknowledgedWrite(string Key, int Node, long SentAt);
