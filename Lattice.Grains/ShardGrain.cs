using Lattice.Grains.Placement;
using Lattice.Node.Compatibility;
using Orleans.Concurrency;

namespace Lattice.Grains;

/// <summary>Serves requests to a group. A stateless worker, so that several threads can handle the requests of one group.</summary>
[StatelessWorker]
[Reentrant]
[LocalLookup]
internal sealed class ShardGrain(IHomeGroups router) : Grain, IShardGrain
{
    private uint _group;

    /// <inheritdoc/>
    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _group = (uint)this.GetPrimaryKeyLong();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public ValueTask<ShardReply> Write(ShardRequest request) => router.WriteAsync(_group, request);

    /// <inheritdoc/>
    public ValueTask<ShardReply> Query(ShardRequest request) => new(router.QueryAsync(_group, request));
}
