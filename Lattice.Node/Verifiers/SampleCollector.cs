using Lattice.Core.Hosting;
using Lattice.Core.Verification;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Protocol.Peers;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Verifiers;

/// <summary>Collects the status of all replicas of a group.</summary>
internal sealed class SampleCollector(
    NodeInfo info,
    SampleSource own,
    PeerDirectory peers,
    MemberDirectory members,
    ReplicaHost host,
    TimeProvider time
)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(700);

    /// <summary>Queries the nodes of the group in parallel.</summary>
    /// <param name="group">Group id.</param>
    /// <param name="index">Index of the entry after which digests are requested; 0 for none.</param>
    /// <returns>The responses that arrived in time.</returns>
    public async Task<IReadOnlyList<ReplicaSample>> AskAsync(uint group, ulong index)
    {
        int[] placed = [.. host.Catalog.NodesOf(group)];
        ReplicaSample[] answers = await AskAsync(placed, group, index);

        // A group that moves also has members outside its placement. Without a placement or a response, any node may be a member.
        IEnumerable<int> nodes = DigestComparison.MembersOf([.. answers.Select(a => a.ToSample())]) is { IsEmpty: false } known
            ? known.Incarnations.Keys
            : members.Members();
        return [.. answers, .. await AskAsync(nodes.Except(placed), group, index)];
    }

    private async Task<ReplicaSample[]> AskAsync(IEnumerable<int> nodes, uint group, ulong index)
    {
        ReplicaSample?[] answers = await Task.WhenAll(nodes.Select(node => AskAsync(node, group, index)));
        return [.. answers.OfType<ReplicaSample>()];
    }

    /// <summary>Null if the node is unreachable or slow. The verdict lists it as not compared.</summary>
    private async Task<ReplicaSample?> AskAsync(int node, uint group, ulong index) =>
        node != info.Node ? await peers.AskAsync(node, peer => peer.Sample(group, index), Timeout)
        : own.GetAsync(group, index) is var sample && await sample.WaitAtMostAsync(Timeout, time) ? await sample
        : null;
}
