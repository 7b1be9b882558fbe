using Lattice.Grains.Placement;
using Lattice.Node.Hosting;
using Lattice.Node.Shards;
using Orleans.Concurrency;

namespace Lattice.Grains;

[StatelessWorker]
[Reentrant]
[LocalLookup]
internal sealed class NodeGrain(NodeInfo info, IShardRequests requests) : Grain, INodeGrain
{
    public ValueTask<int> Id() => new(info.Node);

    public ValueTask<ClusterTopology> Topology() => new(requests.GetFirstTopology());

    public ValueTask<uint> GroupOf(int slot) => new(requests.GroupOfAsync(slot));
}
