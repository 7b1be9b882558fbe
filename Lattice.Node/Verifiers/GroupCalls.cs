using Lattice.Core.Hosting;
using Lattice.Core.Verification;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Protocol.Peers;
using Lattice.Protocol.Threading;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.Verifiers;

/// <summary>The work of a shard grain for other grains: it reaches the replicas of one group through the services of their nodes.</summary>
internal sealed class GroupCalls(
    uint group,
    NodeInfo info,
    SampleSource own,
    PeerDirectory peers,
    MemberDirectory members,
    ReplicaHost host,
    TimeProvider time
) : IGroupCalls
{
    private static readonly TimeSpan SampleTimeout = TimeSpan.FromMilliseconds(700);

    public ValueTask<IReadOnlyList<ReplicaSample>> GetStatus() => GetDigests(index: 0);

    public async ValueTask<IReadOnlyList<ReplicaSample>> GetDigests(ulong index)
    {
        int[] placed = [.. host.Catalog.NodesOf(group)];
        ReplicaSample[] answers = await AskAsync(placed, index);

        // A group that moves also has members outside its placement. Without a placement or a response, any node may be a member.
        IEnumerable<int> nodes = DigestComparison.MembersOf([.. answers.Select(a => a.ToSample())]) is { IsEmpty: false } known
            ? known.Incarnations.Keys
            : members.Members();
        return [.. answers, .. await AskAsync(nodes.Except(placed), index)];
    }

    public async ValueTask<bool> TransferLeadership(int leader, int to) =>
        await peers.CallOperatorAsync(leader, calls => calls.TransferLeadership(group, to));

    public async ValueTask<bool> ChangeMembers(int leader, MembershipStep change, int node, ulong incarnation) =>
        await peers.CallOperatorAsync(leader, calls => calls.ChangeMembers(group, change, node, incarnation));

    private async Task<ReplicaSample[]> AskAsync(IEnumerable<int> nodes, ulong index)
    {
        ReplicaSample?[] answers = await Task.WhenAll(nodes.Select(node => AskAsync(node, index)));
        return [.. answers.OfType<ReplicaSample>()];
    }

    /// <summary>Null if the node is unreachable or slow. The verdict lists it as not compared.</summary>
    private async Task<ReplicaSample?> AskAsync(int node, ulong index) =>
        node != info.Node ? await peers.AskAsync(node, peer => peer.Sample(group, index), SampleTimeout)
        : own.GetAsync(group, index) is var sample && await sample.WaitAtMostAsync(SampleTimeout, time) ? await sample
        : null;
}

internal sealed class GroupHandlers(IServiceProvider node) : IGroupHandlers
{
    public IGroupCalls Of(uint group) => ActivatorUtilities.CreateInstance<GroupCalls>(node, group);
}
