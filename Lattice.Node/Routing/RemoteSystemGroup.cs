using System.Net;
using Lattice.Core.Catalog;
using Lattice.Core.Replication;
using Lattice.Grains.Requests;
using Lattice.Node.Peers;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Routing;

/// <summary>The records of the system group on a silo that is not a node. Each request goes to the first node that can answer.</summary>
/// <param name="cluster">Name of the Lattice cluster.</param>
/// <param name="nodes">Silo address of each node, by node id.</param>
/// <param name="connector">Connects to nodes.</param>
/// <param name="time">Clock.</param>
public sealed class RemoteSystemGroup(string cluster, IReadOnlyDictionary<int, EndPoint> nodes, IPeerConnector connector, TimeProvider time)
    : ISystemRecords
{
    // The node that answered last is asked first.
    private volatile int _preferred;

    /// <inheritdoc/>
    public async Task<SystemValue?> ReadAsync(ReadOnlyMemory<byte> key, CancellationToken deadline) =>
        await AskAsync(PeerRequest.Read, SystemRecordBatch.Read(key), deadline).ConfigureAwait(false) is { } result
            ? SystemRecordBatch.DecodeRead(result)
            : null;

    /// <inheritdoc/>
    public Task<SystemValue?> ReadHereAsync(ReadOnlyMemory<byte> key) => Task.FromResult<SystemValue?>(null);

    /// <inheritdoc/>
    public async Task<CommandResult?> WriteAsync(ReadOnlyMemory<byte> key, byte[]? value, SystemValue known, CancellationToken deadline)
    {
        byte[] batch = SystemRecordBatch.Write(key, value, SystemRecordBatch.IsUnchanged(key, known.Revision));
        return await AskAsync(PeerRequest.Write, batch, deadline).ConfigureAwait(false) is { } result
            ? SystemRecordStore.DecodeWrite(result)
            : null;
    }

    /// <summary>Asks the nodes in turn until one answers.</summary>
    private async Task<ReadOnlyMemory<byte>?> AskAsync(PeerRequest request, byte[] batch, CancellationToken deadline)
    {
        for (
            var retry = new RetryTimer(time, Timeout.InfiniteTimeSpan, CancellationToken.None);
            !deadline.IsCancellationRequested;
            await retry.NextAsync().ConfigureAwait(false)
        )
        {
            foreach ((int node, EndPoint address) in nodes.OrderBy(n => n.Key != _preferred))
            {
                var greeting = new PeerGreeting(cluster, PeerGreeting.NoNode, node, connector.Address, Asks: true);
                Outcome answer = await greeting.AskAsync(connector, [address], request, batch, time, deadline).ConfigureAwait(false);
                if (answer.Kind == OutcomeKind.Done)
                {
                    _preferred = node;
                    return answer.Result;
                }
            }
        }

        return null;
    }
}
