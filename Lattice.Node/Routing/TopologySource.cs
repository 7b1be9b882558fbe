using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Core.Upgrade;
using Lattice.Grains.Requests;
using Lattice.Node.Hosting;
using Lattice.Protocol.Streams;

namespace Lattice.Node.Routing;

/// <summary>Returns the topology that clients need to route requests, as this node knows it.</summary>
internal sealed class TopologySource(NodeInfo info, ReplicaHost host, GatewayDirectory gateways, TimeProvider time)
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(1);

    public ulong HistoryId => host.HistoryId;

    private HistoryIds History => host.History.Own is { } own ? new HistoryIds(own.Id, [.. own.Ended]) : HistoryIds.None;

    /// <summary>Optional features of the protocol that clients can use.</summary>
    private NodeFeatures Features =>
        NodeFeatures.Calls
        | NodeFeatures.TopologyRequests
        | (info.Archive is null ? NodeFeatures.None : NodeFeatures.Archive)
        | (host.Level >= FeatureLevels.SlotMoves ? NodeFeatures.SlotChecks : NodeFeatures.None)
        | (host.Level >= FeatureLevels.Decisions ? NodeFeatures.Decisions : NodeFeatures.None)
        | (host.Level >= FeatureLevels.ExpiryChanges ? NodeFeatures.ExpiryChanges : NodeFeatures.None);

    /// <param name="isCurrent">
    /// Whether to return the current shard map. Callers that do not follow slots to other groups get that of the bootstrap
    /// (<c>HomeGroupRouter</c>).
    /// </param>
    public ClusterTopology Get(bool isCurrent)
    {
        SystemCatalog catalog = host.Catalog;
        return new ClusterTopology
        {
            Name = info.ClusterName,
            ClusterId = catalog.ClusterId,
            Slots = [.. (isCurrent ? catalog.Map : catalog.Slots).Select(range => new SlotRun(range.First, range.Group))],
            Gateways = gateways.Known(),
        };
    }

    /// <summary>Returns the encoded greeting.</summary>
    /// <inheritdoc cref="Get"/>
    internal byte[] Greeting(bool isCurrent, OwnerTag owner = default) =>
        new NodeGreeting(info.Node, Get(isCurrent) with { Owner = owner.Value }, Features) { History = History }.Encode();

    /// <summary>Waits until the shard map of <see cref="Get"/> has another <see cref="ShardMapHash"/>, at most one second.</summary>
    internal async Task WaitForOtherMapAsync(ulong hash, bool isCurrent, TimeSpan timeout)
    {
        using var deadline = new CancellationTokenSource(timeout < LongestWait ? timeout : LongestWait, time);
        while (!deadline.IsCancellationRequested && host.NextCatalog is var next && ShardMapHash.Of(Get(isCurrent)) == hash)
        {
            await next.WaitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
