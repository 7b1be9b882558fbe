using Lattice.Grains.Placement;
using Lattice.Node.Shards;
using Lattice.Protocol.Peers;
using Orleans.Concurrency;

namespace Lattice.Grains;

/// <summary>The methods of a shard grain that the admin grain and the verifier grain call.</summary>
[Alias("lattice.group")]
internal interface IGroupGrain : IGrainWithIntegerKey, IGroupCalls;

/// <summary>
/// The door of a group. A stateless worker, so that it needs no grain directory, and several threads can serve one group.
/// </summary>
[StatelessWorker]
[Reentrant]
[LocalLookup]
internal sealed class ShardGrain(IShardRequests requests, IGroupHandlers handlers) : Grain, IShardGrain, IGroupGrain
{
    private uint Group => (uint)this.GetPrimaryKeyLong();

    private IGroupCalls Replicas => field ??= handlers.Of(Group);

    public ValueTask<ShardReply> Write(ShardRequest request) => new(requests.WriteAsync(Group, request));

    public ValueTask<ShardReply> Query(ShardRequest request) => new(requests.QueryAsync(Group, request, scansAll: false));

    public ValueTask<ShardReply> QueryAll(ShardRequest request) => new(requests.QueryAsync(Group, request, scansAll: true));

    public ValueTask<IReadOnlyList<ReplicaSample>> GetStatus() => Replicas.GetStatus();

    public ValueTask<IReadOnlyList<ReplicaSample>> GetDigests(ulong index) => Replicas.GetDigests(index);

    public ValueTask<bool> TransferLeadership(int leader, int to) => Replicas.TransferLeadership(leader, to);

    public ValueTask<bool> ChangeMembers(int leader, MembershipStep change, int node, ulong incarnation) =>
        Replicas.ChangeMembers(leader, change, node, incarnation);
}
