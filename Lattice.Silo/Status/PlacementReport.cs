using Lattice.Grains;
using Lattice.Node.Status;

namespace Lattice.Silo.Status;

/// <summary>The nodes of each data group, in <c>lattice status --json</c>. Fields may only be added.</summary>
/// <param name="Replicas">Nodes that store each group; 0: all.</param>
/// <param name="Balancing">Whether groups are split, merged and moved automatically.</param>
/// <param name="Groups">The data groups.</param>
public sealed record PlacementReport(int Replicas, bool Balancing, IReadOnlyList<PlacedGroupReport> Groups)
{
    internal static PlacementReport Of(ClusterPlacement placement, IEnumerable<GroupView> views) =>
        new(placement.Replicas, placement.IsBalancing, [.. placement.Groups.Join(views, g => g.Group, v => v.Group, PlacedGroupReport.Of)]);
}

/// <summary>A data group and its nodes.</summary>
/// <param name="Group">Group id.</param>
/// <param name="Slots">Number of its slots.</param>
/// <param name="Bytes">Estimated size of a replica.</param>
/// <param name="Leader">Its leader; 0: none.</param>
/// <param name="Nodes">Its voters.</param>
/// <param name="MovesTo">The nodes that it moves to; empty if it stays.</param>
/// <param name="SlotsMoveTo">The group to which some of its slots move; 0: none.</param>
public sealed record PlacedGroupReport(
    uint Group,
    int Slots,
    long Bytes,
    int Leader,
    IReadOnlyList<int> Nodes,
    IReadOnlyList<int> MovesTo,
    uint SlotsMoveTo
)
{
    internal static PlacedGroupReport Of(GroupPlacement placement, GroupView view)
    {
        int[] wanted = [.. placement.Nodes.Order()];
        return new(
            view.Group,
            placement.Slots,
            view.Bytes,
            view.Leader,
            view.Voters,
            wanted.SequenceEqual(view.Voters) ? [] : wanted,
            placement.SlotsMoveTo
        );
    }
}
