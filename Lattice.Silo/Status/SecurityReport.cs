using Lattice.Grains;
using Lattice.Node.Hosting;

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
        IEnumerable<string> comparable = node.Protections is null ? strictest.Where(name => name == Protection.Tokens) : strictest;
        string[] missing = [.. comparable.Except(ProtectionsOf(node))];
        if (missing.Length > 0)
        {
            yield return $"Node {node.Node} is less strict than others: it lacks {string.Join(" and ", missing)} in [security].";
        }
    }

    // Earlier versions show only whether they require tokens.
    private static IReadOnlyList<string> ProtectionsOf(NodeStatus node) =>
        node.Protections ?? (node.TokensFingerprint.Length > 0 ? [Protection.Tokens] : []);
}
