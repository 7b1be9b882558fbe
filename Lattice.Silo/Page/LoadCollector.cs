using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Protocol.Peers;

namespace Lattice.Silo.Page;

/// <summary>Collects the load of all nodes.</summary>
internal sealed class LoadCollector(NodeInfo info, IReplicaCalls own, MemberDirectory members, IPeerDirectory peers)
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

    private async Task<NodeLoad?> OfAsync(int node, long after, TimeSpan timeout) =>
        node == info.Node
            ? await own.GetLoad(after).ConfigureAwait(false)
            : await peers.AskAsync(node, peer => peer.GetLoad(after), timeout).ConfigureAwait(false);
}
