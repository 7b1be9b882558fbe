using Lattice.Etcd.Storage;
using Lattice.Grains;
using Lattice.Silo.Configuration;

namespace Lattice.Etcd.Tests.Harness;

/// <summary>Lattice nodes with the etcd endpoint, in this process.</summary>
internal sealed class EtcdCluster : IAsyncDisposable
{
    private readonly Connection[] _connections;

    private EtcdCluster(int nodes, Func<NodeSettings, NodeSettings> configure)
    {
        _connections = [.. Enumerable.Range(0, nodes).Select(_ => new Connection($"http://127.0.0.1:{Ports.Free()}"))];
        Nodes = new InProcessCluster(nodes)
        {
            Configure = cluster => cluster with { SplitBytes = 0 },
            ConfigureNode = s =>
                configure(s with { Etcd = s.Etcd with { Address = new Uri(this[s.Node].Url).Authority, RequestTimeout = Deadline } }),
        };
    }

    public InProcessCluster Nodes { get; }

    public uint Group => Nodes[1].Host.Catalog.GroupOf(Journal.Slot)!.Value;

    public Connection this[int node] => _connections[node - 1];

    public static async Task<EtcdCluster> StartAsync(int nodes = 1, Func<NodeSettings, NodeSettings>? configure = null)
    {
        var cluster = new EtcdCluster(nodes, configure ?? (static settings => settings));
        await cluster.Nodes.StartAsync();
        await Eventually.HoldsAsync(() => cluster.Nodes[1].Host.Catalog.IsBootstrapped, Deadline, "the cluster is bootstrapped");
        return cluster;
    }

    /// <summary>Repeats an operation until it has had its effect. A busy cluster may reject it.</summary>
    public async Task OperateAsync(OperationKind kind, Func<OperationRequest, OperationRequest> describe, Func<bool> isDone)
    {
        await using Client.LatticeClient client = await Nodes.ConnectAsync();
        await Eventually.HoldsAsync(RunAsync, _ => isDone(), Deadline, $"{kind} has its effect");

        async Task<OperationReport?> RunAsync()
        {
            OperationRequest request = describe(
                new OperationRequest
                {
                    Id = Guid.NewGuid(),
                    Kind = kind,
                    Who = "test",
                }
            );
            try
            {
                await client.Administration.StartOperationAsync(request);
            }
            catch (Client.LatticeAdminException refused)
            {
                return new OperationReport { Request = request, Refusal = refused.Message };
            }

            return await Eventually.HoldsAsync(
                () => client.Administration.FindOperationAsync(request.Id),
                r => r?.HasEnded != false,
                Deadline,
                "it ends"
            );
        }
    }

    public ValueTask DisposeAsync()
    {
        Array.ForEach(_connections, connection => connection.Dispose());
        return Nodes.DisposeAsync();
    }
}

/// <summary>A single node that the tests of a class share.</summary>
public sealed class OneNode : IAsyncLifetime
{
    internal EtcdCluster Cluster { get; private set; } = null!;

    internal Connection Etcd => Cluster[1];

    public async Task InitializeAsync() => Cluster = await EtcdCluster.StartAsync();

    public async Task DisposeAsync() => await Cluster.DisposeAsync();
}
