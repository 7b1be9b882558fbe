using System.Collections.Concurrent;
using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Core.Startup;

namespace Lattice.Core.Groups;

/// <summary>
/// The peers that have the data of another cluster, for example from its backup. Their frames are dropped. A node stops if most of its
/// cluster's nodes agree on another id, because it is the stranger then. Thread-safe.
/// </summary>
internal sealed class Strangers(NodeCoreOptions options, IReplicaTransport transport, TimeProvider time, Func<int, ulong> incarnationOf)
{
    private static readonly TimeSpan ReplyInterval = TimeSpan.FromSeconds(1);

    // A stranger stops at once, and status has to name it until an operator looks.
    private readonly ConcurrentDictionary<int, (ulong Cluster, long HeardAt, ulong Incarnation)> _peers = new();

    public bool Any => !_peers.IsEmpty;

    /// <summary>
    /// The peers whose last frame was of another cluster, with its id. Followers get no frames from each other, so a peer also counts as
    /// repaired when the cluster has accepted another incarnation of it.
    /// </summary>
    public IReadOnlyDictionary<int, ulong> All =>
        _peers.Where(peer => peer.Value.Incarnation == incarnationOf(peer.Key)).ToDictionary(peer => peer.Key, peer => peer.Value.Cluster);

    /// <summary>Whether a frame has to be dropped. Ids are 0 for a node without a cluster.</summary>
    public bool IsForeign(int sender, ulong cluster, ulong own)
    {
        if (cluster == own || cluster == 0 || own == 0)
        {
            _ = _peers.ContainsKey(sender) && _peers.TryRemove(sender, out _);
            return false;
        }

        bool isRepeated = _peers.TryGetValue(sender, out var known) && time.GetElapsedTime(known.HeardAt) < ReplyInterval;
        if (!isRepeated && options.Peers.Contains(sender))
        {
            // The reply is dropped in turn, but its frame tells the sender this cluster's id.
            _peers[sender] = (cluster, time.GetTimestamp(), incarnationOf(sender));
            transport.Send(
                0,
                new Message
                {
                    Kind = MessageKind.NodeHeartbeat,
                    From = options.Node,
                    To = sender,
                }
            );
            transport.Flush();
        }

        return true;
    }

    /// <exception cref="NodeStartException">This node is the stranger.</exception>
    public void ThrowIfOutvoted(ulong own)
    {
        if (Any && All.GroupBy(peer => peer.Value, peer => peer.Key).FirstOrDefault(IsMajority) is { } others)
        {
            throw new NodeStartException(
                $"The data in {options.DataDirectory} is of another cluster ({own:x16}) than that of node "
                    + $"{string.Join(", ", others.Order())} ({others.Key:x16}). "
                    + "It may be the only copy of that cluster's data, so keep it. "
                    + "If the other nodes have lost their data and begun a new cluster, stop them, move their directories aside, and start "
                    + "this node first. If a wrong backup was restored here, move this directory aside and start the node again. "
                    + "Otherwise correct the peers in its configuration file."
            );
        }
    }

    private bool IsMajority(IEnumerable<int> nodes) => nodes.Count() > options.Peers.Count / 2;
}
