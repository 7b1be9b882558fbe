using System.Collections.Concurrent;
using System.Collections.Immutable;
using Lattice.Core.Hosting;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;

namespace Lattice.Node.Routing;

/// <summary>
/// Finds the leaders of groups that are on other nodes. Begins with the preferred leader, follows the leader that a reply names, and
/// otherwise tries the group's nodes in turn.
/// </summary>
internal sealed class RemoteGroups : IDisposable
{
    private readonly ConcurrentDictionary<uint, int> _leaders = new();
    private readonly ConcurrentDictionary<int, TaskCompletionSource> _failures = new();
    private readonly int _node;
    private readonly ReplicaHost _host;
    private readonly PeerLinks _links;
    private readonly MemberDirectory _members;

    public RemoteGroups(NodeInfo self, ReplicaHost host, PeerLinks links, MemberDirectory members)
    {
        (_node, _host, _links, _members) = (self.Node, host, links, members);
        host.PeerFailed += OnPeerFailed;
    }

    /// <summary>Returns the node that presumably leads a group.</summary>
    public int LeaderOf(uint group) => _leaders.TryGetValue(group, out int leader) ? leader : Next(group, after: 0);

    /// <summary>Completes when the process of a node is gone. Orleans would fail a call to it only after many seconds.</summary>
    public Task FailureOf(int node) =>
        _failures.GetOrAdd(node, static _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    /// <summary>Learns from the reply of a node; null if there was none.</summary>
    public void Observe(uint group, int asked, ShardReply? reply)
    {
        // Concurrent requests to a node that fails advance the turn only once.
        if (LeaderOf(group) != asked)
        {
            return;
        }

        if (reply is { Leader: not 0 and var leader } && leader != asked && leader != _node)
        {
            _leaders[group] = leader;
        }
        else if (reply?.Status is not (ShardStatus.Ok or ShardStatus.Overloaded or ShardStatus.DiskFull or ShardStatus.Malformed))
        {
            _leaders[group] = Next(group, asked);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _host.PeerFailed -= OnPeerFailed;

    private int Next(uint group, int after)
    {
        ImmutableArray<int> nodes = _host.Catalog.NodesOf(group);
        if (nodes.IsEmpty)
        {
            // The group is on all nodes. Pings are no guide: they need the membership, which needs the system group.
            return _members.Others().OrderBy(node => node <= after).FirstOrDefault();
        }

        int first = nodes.IndexOf(after) + 1;
        for (int i = 0; i < nodes.Length; i++)
        {
            if (nodes[(first + i) % nodes.Length] is var node && node != _node && _links.Of(node).Alive)
            {
                return node;
            }
        }

        return nodes[first % nodes.Length];
    }

    private void OnPeerFailed(int node)
    {
        foreach (uint group in _leaders.Keys)
        {
            Observe(group, node, reply: null);
        }

        if (_failures.TryRemove(node, out TaskCompletionSource? failure))
        {
            failure.SetResult();
        }
    }
}
