using Lattice.Silo.Status;

namespace Lattice.Cli.Status;

/// <summary>The lines of <c>lattice status</c> about the nodes of the groups, and about moves.</summary>
internal static class PlacementText
{
    private const int MaxMoves = 5;

    /// <summary>Empty if all nodes store all groups and nothing moves.</summary>
    public static string Of(PlacementReport? placement)
    {
        if (placement is null)
        {
            return "";
        }

        List<string> moves = [.. placement.Groups.SelectMany(g => Moves(g).Select(move => $"Moving: group {g.Group}, {move}\n"))];
        return (placement.Replicas > 0 ? $"{Summary(placement)}\n" : "")
            + string.Concat(moves.Take(MaxMoves))
            + (moves.Count > MaxMoves ? $"Moving: {moves.Count - MaxMoves} more\n" : "");
    }

    public static string Summary(PlacementReport placement) =>
        $"Data groups: {placement.Groups.Count(g => g.Slots > 0)}, "
        + (placement.Replicas > 0 ? $"with replicas = {placement.Replicas}" : "on all nodes")
        + (placement.Balancing ? "" : "; balancing is paused");

    public static IEnumerable<string> Moves(PlacedGroupReport group)
    {
        if (group.MovesTo.Count > 0)
        {
            yield return $"to nodes {string.Join(' ', group.MovesTo)}";
        }

        if (group.SlotsMoveTo != 0)
        {
            yield return $"slots to group {group.SlotsMoveTo}";
        }
    }
}
