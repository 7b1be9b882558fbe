using System.Globalization;
using System.Net.Sockets;

namespace Lattice.Bench.Peers.DotNextRaft;

/// <summary>
/// Three local processes of this program, each with a node of the Raft implementation in the package DotNext.Net.Cluster.
/// </summary>
internal sealed class DotNextPeer(string name, string folder) : IReplicatedPeer
{
    /// <summary>With the unmodified log of the library.</summary>
    public const string Unmodified = "dotnext";

    /// <summary>With followers that write to disk before they acknowledge.</summary>
    public const string Synced = "dotnext-synced";

    private const int Nodes = 3;

    private readonly LocalProcesses _processes = new();
    private readonly NodePorts _ports = NodePorts.Free(Nodes);

    public string Name => name;

    public string Description =>
        "3 replicas, DotNext.Net.Cluster with WriteAheadLog (PrivateMemory, 4 MiB chunks, FlushOnCommit, "
        + "which is always on): an entry is written through to the leader's disk before it is acknowledged to the client; "
        + (
            name == Synced
                ? "followers, too, flush before they acknowledge it (FlushAsync after each append, which the library by itself does not)"
                : "followers acknowledge it from memory and write it to disk at the same time, the library has no setting that waits"
        )
        + "; linearizable reads (ApplyReadBarrierAsync); values in memory, one connection to the leader with a protocol of this benchmark";

    public string Address => _ports.ToString();

    public async Task StartAsync(CancellationToken cancellation)
    {
        for (int node = 1; node <= Nodes; node++)
        {
            StartNode(node);
        }

        var client = new DotNextStoreClient(_ports);
        await using (client.ConfigureAwait(false))
        {
            await Patience
                .UntilAsync(
                    $"The first write to {name}",
                    async () =>
                    {
                        await client.WriteAsync("ready"u8.ToArray(), "yes"u8.ToArray(), cancellation).ConfigureAwait(false);
                        return "";
                    },
                    cancellation
                )
                .ConfigureAwait(false);
        }
    }

    public LocalProcesses Processes => _processes;

    public async Task<int> LeaderAsync(int silent, CancellationToken cancellation) =>
        (await FindLeaderAsync(silent, cancellation).ConfigureAwait(false))?.Node ?? 0;

    public async Task RestartAsync(int node, CancellationToken cancellation)
    {
        StartNode(node);
        await Patience
            .UntilAsync(
                $"Node {node} of {name}",
                async () =>
                    await FindLeaderAsync(silent: 0, cancellation).ConfigureAwait(false) is var (_, leader)
                    && (await StatusAsync(node, cancellation).ConfigureAwait(false)).Applied >= leader.Applied
                        ? ""
                        : null,
                cancellation
            )
            .ConfigureAwait(false);
    }

    public ValueTask DisposeAsync() => _processes.DisposeAsync();

    private void StartNode(int node)
    {
        string number = node.ToString(CultureInfo.InvariantCulture);
        _processes.Start(node, OwnProcess.Start("dotnext", number, name, Path.Combine(folder, number), _ports.ToString()), "");
    }

    private async Task<(int Node, NodeStatus Status)?> FindLeaderAsync(int silent, CancellationToken cancellation)
    {
        foreach (int node in Enumerable.Range(1, Nodes).Where(n => n != silent))
        {
            try
            {
                NodeStatus status = await StatusAsync(node, cancellation).ConfigureAwait(false);
                if (status.Leads)
                {
                    return (node, status);
                }
            }
            catch (Exception e) when (e is IOException or SocketException)
            {
                // The node is not running, so it is not the leader.
            }
        }

        return null;
    }

    private async Task<NodeStatus> StatusAsync(int node, CancellationToken cancellation)
    {
        NodeConnection connection = await NodeConnection.ConnectAsync(_ports.ClientAddress(node), cancellation).ConfigureAwait(false);
        await using (connection.ConfigureAwait(false))
        {
            return await connection.StatusAsync(cancellation).ConfigureAwait(false);
        }
    }
}
