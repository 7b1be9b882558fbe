using Lattice.Cli.Output;
using Lattice.Core.Verification;
using Lattice.Grains;
using Lattice.Node.Status;
using Lattice.Silo.Status;

namespace Lattice.Cli.Status;

/// <summary>The line of <c>lattice status</c> about the comparison of replicas.</summary>
internal static class VerificationText
{
    private const int MaxIncidents = 3;

    /// <summary>Lists the most serious findings first: groups that serve nothing, unconfirmed states, and missing comparisons.</summary>
    public static string Of(ClusterView view)
    {
        if (view.Nodes.All(n => !n.Status.Reachable))
        {
            return "not known, no node answered";
        }

        List<string> told = [];
        if (view.GroupsUndecided is [_, ..] undecided)
        {
            told.Add(
                $"the replicas of group {Join(undecided)} differ and no majority says which is right, so it neither reads "
                    + "nor writes (docs/verification.md says what to do)"
            );
        }

        if (view.GroupsUnproven is [_, ..] unproven)
        {
            told.Add(
                $"no other replica has confirmed the state of the leader of group {Join(unproven)} yet, so it neither reads nor writes"
            );
        }

        AddIncidents(told, view);
        AddNodes(told, view.Nodes.Where(n => n.Condition == NodeCondition.Differs), "differs from other replicas");
        AddNodes(told, view.Nodes.Where(n => n.Condition == NodeCondition.Unproven), "is not confirmed by another replica yet");
        if (view.Nodes.Where(n => n.IsUnverified).Select(n => n.Status.Node).ToArray() is [_, ..] off)
        {
            told.Add($"off on node {Join(off)}");
        }

        if (told.Count == 0)
        {
            told.Add("no replica differs");
        }

        told.Add(Comparison(view));
        told.AddRange(view.Nodes.Select(n => n.Status).Where(node => node.UncheckedGroups.Count > 0).Select(CheckSinceStart));
        return string.Join("; ", told);
    }

    private static string CheckSinceStart(NodeStatus node) =>
        $"node {node.Node} has checked {node.Groups.Count - node.UncheckedGroups.Count} of its {node.Groups.Count} groups since its start "
        + $"(its scrub has read {HumanText.Bytes(node.ScrubbedBytes)})";

    /// <summary>How long ago the replicas of all groups were last seen to agree.</summary>
    private static string Comparison(ClusterView view)
    {
        if (view.GroupsWithoutVerifier is [_, ..] missing)
        {
            return $"no verifier compares group {Join(missing)}";
        }

        if (view.Verifiers.Where(v => v.Agreement == DigestAgreement.NoCommonEntry).Select(v => v.Group).ToArray() is [_, ..] apart)
        {
            return $"the replicas of group {Join(apart)} have no entry in common at which they could be compared";
        }

        if (view.Verifiers.All(v => v.Agreement == DigestAgreement.NothingToCompare))
        {
            return "there are no two replicas to compare";
        }

        if (view.Verifiers.Where(v => v.Agreement == DigestAgreement.NothingToCompare).Select(v => v.Group).ToArray() is [_, ..] single)
        {
            return $"there are no two replicas of group {Join(single)} to compare";
        }

        double longest = view.Verifiers.Max(v => v.AgreedAgeSeconds ?? double.PositiveInfinity);
        return double.IsFinite(longest)
            ? $"all compared {HumanText.Duration(TimeSpan.FromSeconds(longest))} ago"
            : "not all have been seen to agree yet";
    }

    private static void AddIncidents(List<string> told, ClusterView view)
    {
        IReadOnlyList<Incident> open = view.OpenIncidents;
        if (open.Count > 0)
        {
            string more = open.Count > MaxIncidents ? ", …" : "";
            told.Add(
                $"{open.Count} open incident{(open.Count == 1 ? "" : "s")}: "
                    + $"{string.Join(", ", open.Take(MaxIncidents).Select(i => $"{Describe(i, view)} (group {i.Group})"))}{more} "
                    + "('lattice admin incidents')"
            );
        }
    }

    private static string Describe(Incident incident, ClusterView view)
    {
        bool recovers =
            incident is { Kind: IncidentKind.Halt, Outcome.Length: 0 }
            && view.Nodes.Any(node => node.Status.Node == incident.Nodes[0] && node.IsBackIn(incident.Group));
        return recovers ? $"node {incident.Nodes[0]} recovers from a divergence" : IncidentReport.Summary(incident);
    }

    private static void AddNodes(List<string> told, IEnumerable<NodeView> nodes, string what)
    {
        if (nodes.Select(n => n.Status.Node).ToArray() is [_, ..] named)
        {
            told.Add($"node {Join(named)} {what}");
        }
    }

    private static string Join<T>(IEnumerable<T> numbers) => string.Join(", ", numbers);
}
