using System.Collections.Concurrent;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Protocol.Peers;

namespace Lattice.Node.Routing;

/// <summary>
/// Client addresses of the running members. Only a node's own configuration contains its client address, so each process is
/// queried once.
/// </summary>
internal sealed class GatewayDirectory(NodeInfo info, PeerDirectory peers, MemberDirectory members)
{
    private readonly ConcurrentDictionary<PeerProcess, Task<string?>> _answers = new();

    /// <summary>Returns the known gateways. Queries the other nodes in the background for the next call.</summary>
    public IReadOnlyList<MemberGateway> Known()
    {
        SortedSet<int> expected = members.Members();
        IReadOnlyList<(int Node, PeerProcess Address)> running = peers.Known;
        foreach (PeerProcess gone in _answers.Keys.Except(running.Select(peer => peer.Address)))
        {
            _answers.TryRemove(gone, out _);
        }

        var known = new List<MemberGateway>();
        foreach ((int node, PeerProcess silo) in running.Where(peer => expected.Contains(peer.Node)))
        {
            string address = node == info.Node ? info.Gateway : AnswerOf(node, silo);
            if (address.Length > 0)
            {
                known.Add(new MemberGateway(node, address));
            }
        }

        return known;
    }

    /// <summary>Returns an empty string while the address is unknown.</summary>
    private string AnswerOf(int node, PeerProcess silo)
    {
        Task<string?> answer = _answers.GetOrAdd(silo, _ =>
            peers.AskAsync(node, static peer => peer.GetGateway(), Timeout.InfiniteTimeSpan)
        );
        if (!answer.IsCompletedSuccessfully)
        {
            return "";
        }

        if (string.IsNullOrEmpty(answer.Result))
        {
            // The node did not respond. The next call retries.
            _answers.TryRemove(KeyValuePair.Create(silo, answer));
        }

        return answer.Result ?? "";
    }
}
