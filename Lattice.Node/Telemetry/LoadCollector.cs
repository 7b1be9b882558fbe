using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Protocol.Peers;

namespace Lattice.Node.Telemetry;

/// <summary>Collects the load of all nodes.</summary>
internal sealed class LoadCollector(NodeInfo info, NodeLoadSource own, MemberDirectory members, PeerDirectory peers)
{
    /// <summary>Queries all members in parallel.</summary>
    /// <param name="after">
    /// Returns for a node the time after which samples are requested, in Unix milliseconds; 0 for all samples.
    /// </param>
    /// <param name="timeout">Timeout for each node.</param>
    /// <returns>The load of the nodes that responded in time.</returns>
    public async Task<IReadOnlyList<NodeLoad>> AskAsync(Func<int, long> after, TimeSpan timeout)
    {
        NodeLoad?[] answers = await Task.WhenAll(members.Members().Select(node => OfAsync(node, after(node), timeout)))
            .ConfigureAwait(false);
        return [.. answers.OfType<NodeLoad>()];
    }

    private Task<NodeLoad?> OfAsync(int node, long after, TimeSpan timeout) =>
        node == info.Node ? Task.FromResult<NodeLoad?>(own.Get(after)) : peers.AskAsync(node, peer => peer.GetLoad(after), timeout);
}
