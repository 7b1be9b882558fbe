using Lattice.Grains;

namespace Lattice.Silo.Status;

/// <summary>
/// Warnings about <c>[security]</c> in the status of a cluster. They have no part in the health: the settings differ during the rolling
/// restart that changes them.
/// </summary>
internal static class SecurityReport
{
    public static IReadOnlyList<string> Of(IReadOnlyList<NodeStatus> reachable)
    {
        string[] strictest = [.. reachable.SelectMany(ProtectionsOf).Distinct()];
        return [.. reachable.SelectMany(node => FindMissing(node, strictest).Concat(node.SecurityWarnings)).Distinct()];
    }

    private static IEnumerable<string> FindMissing(NodeStatus node, string[] strictest)
    {
        string[] missing = [.. strictest.Except(ProtectionsOf(node))];
        if (missing.Length > 0)
        {
            yield return $"Node {node.Node} is less strict than others: it lacks {string.Join(" and ", missing)} in [security].";
        }
    }

    private static IReadOnlyList<string> ProtectionsOf(NodeStatus node) => node.Protections ?? [];
}
