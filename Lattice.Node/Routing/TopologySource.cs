using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Core.Upgrade;
using Lattice.Node.Hosting;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Streams;

namespace Lattice.Node.Routing;

/// <summary>Returns the topology that clients need to route requests, as this node knows it.</summary>
internal sealed class TopologySource(NodeInfo info, ReplicaHost host, GatewayDirectory gateways, TimeProvider time)
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(1);

    public ulong HistoryId => host.HistoryId;

    private HistoryIds History => host.History.Own is { } own ? new HistoryIds(own.Id, [.. own.Ended], [.. own.Kept]) : HistoryIds.None;

    private NodeFeatures Features =>
        NodeFeatures.Basic
        | (info.Archive is null ? NodeFeatures.None : NodeFeatures.Archive)
        | (host.Level >= FeatureLevels.ExpiryChanges ? NodeFeatures.ExpiryChanges : NodeFeatures.None);

    /// <summary>Returns the topology with a shard map.</summary>
    public ClusterTopology With(IEnumerable<SlotRange> map) =>
        new()
        {
            Name = info.ClusterName,
            Slots = [.. map.Select(range => new SlotRun(range.First, range.Group))],
            ClusterId = host.Catalog.ClusterId,
            Gateways = gateways.Known(),
        };

    /// <summary>Returns the encoded greeting.</summary>
    internal byte[] Greeting(OwnerTag owner = default) =>
        new NodeGreeting(info.Node, With(host.Catalog.Map) with { Owner = owner.Value }, Features) { History = History }.Encode();

    /// <summary>Waits until the shard map has another <see cref="ShardMapHash"/>, at most one second.</summary>
    internal async Task WaitForOtherMapAsync(ulong hash, TimeSpan timeout)
    {
        using var deadline = new CancellationTokenSource(timeout < LongestWait ? timeout : LongestWait, time);
        while (!deadline.IsCancellationRequested && host.NextCatalog is var next && ShardMapHash.Of(With(host.Catalog.Map)) == hash)
        {
            await next.WaitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
