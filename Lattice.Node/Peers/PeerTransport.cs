using System.Collections.Concurrent;
using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Core.Tracing;
using Lattice.Node.Hosting;
using Lattice.Node.Settings;

namespace Lattice.Node.Peers;

/// <summary>Sends Raft messages to the peers. Messages of all groups to the same peer share frames.</summary>
internal sealed class PeerTransport : IReplicaTransport
{
    // An outbox has to take what one group keeps in flight. More than a few times that would only be outdated.
    private const long SmallestOutbox = 24 << 20;
    private const long LargestOutbox = 64 << 20;

    private readonly long _outboxBytes;
    private readonly ConcurrentDictionary<int, PeerOutbox> _outboxes = new();
    private readonly PeerLinks _links;
    private readonly Func<FrameWriter, ReadOnlyMemory<byte>> _seal;
    private readonly TimeProvider _time;
    private volatile Func<int, IPeerRoute?>? _routes;
    private volatile Action<int>? _unreachable;
    private ulong _clusterId;
    private ulong _historyId;

    /// <summary>Creates a transport that drops all messages until it is connected.</summary>
    public PeerTransport(PeerLinks links, NodeInfo node, LamportClock lamport, TimeProvider time)
    {
        (_links, _time) = (links, time);
        _seal = frame =>
            frame.Seal(node.Node, lamport, levels: null, CalendarMs(), Volatile.Read(ref _clusterId), Volatile.Read(ref _historyId));
        _outboxBytes = Math.Clamp(
            MemoryBudget.Of(node.Settings).OutboxBytes / Math.Max(1, node.Addresses.Count - 1),
            SmallestOutbox,
            LargestOutbox
        );
    }

    /// <summary>Replicas can start before this call. Their messages are dropped until then, which Raft tolerates.</summary>
    /// <param name="routes">Returns the route to a node; null if it has none.</param>
    /// <param name="onUnreachable">Called with the node id when messages to a peer are lost.</param>
    public void Connect(Func<int, IPeerRoute?> routes, Action<int> onUnreachable) => (_routes, _unreachable) = (routes, onUnreachable);

    /// <inheritdoc/>
    public void Send(uint group, Message message) =>
        _outboxes.GetOrAdd(message.To, static (to, self) => self.Outbox(to), this).Post(group, message);

    /// <inheritdoc/>
    public void Flush() => Flush(all: false);

    /// <inheritdoc/>
    public void FlushAll() => Flush(all: true);

    /// <inheritdoc/>
    public void UseCluster(ulong clusterId) => Volatile.Write(ref _clusterId, clusterId);

    /// <inheritdoc/>
    public void UseHistory(ulong historyId) => Volatile.Write(ref _historyId, historyId);

    private ulong CalendarMs() => (ulong)_time.GetUtcNow().ToUnixTimeMilliseconds();

    private void Flush(bool all)
    {
        foreach ((_, PeerOutbox outbox) in _outboxes)
        {
            outbox.Flush(all);
        }
    }

    private PeerOutbox Outbox(int to) =>
        new(() => _routes?.Invoke(to), _seal, _links.Of(to).Sent, _ => Lost(to)) { MaxWaitingBytes = _outboxBytes };

    private void Lost(int to)
    {
        _links.Of(to).SendFailed();
        _unreachable?.Invoke(to);
    }
}
