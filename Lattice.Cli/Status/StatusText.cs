using System.Globalization;
using System.Text;
using Lattice.Cli.Output;
using Lattice.Grains;
using Lattice.Silo.Status;

namespace Lattice.Cli.Status;

/// <summary>
/// The text of <c>lattice status</c>. Scripts search for two words: <c>Healthy</c> appears only if every member is up and has
/// caught up, <c>Quorum</c> only if a majority is reachable and has a leader.
/// </summary>
internal static class StatusText
{
    private const int MaxListedGroups = 5;

    /// <summary>Formats health, majority and a line for each node, or for one of them.</summary>
    public static string Render(ClusterView view, int? onlyNode = null)
    {
        var text = new StringBuilder();
        text.Append("Cluster").Append(view.Name.Length > 0 ? " " : "").Append(view.Name).Append(": ").Append(view.Health).Append('\n');
        text.Append(MajorityText.Of(view)).Append('\n');
        int width = view.Nodes.Select(n => n.RoleText.Length).Append("Follower".Length).Max();
        int addressWidth = view.Nodes.Select(n => n.Status.Address.Length).DefaultIfEmpty().Max();
        foreach (NodeView node in view.Nodes.Where(n => onlyNode is null || n.Status.Node == onlyNode))
        {
            text.Append(Line(view, node, width, addressWidth)).Append('\n');
        }

        foreach (
            NodeView outside in view.Nodes.Where(n =>
                n.Condition == NodeCondition.Outside && (onlyNode is null || n.Status.Node == onlyNode)
            )
        )
        {
            text.Append(
                CultureInfo.InvariantCulture,
                $"Node {outside.Status.Node} runs without being a member: stop it, or add it with\n  lattice admin "
                    + $"add-node {outside.Status.Node} {outside.Status.Address}\n"
            );
        }

        if (view.ClocksAhead is { Count: > 0 } ahead)
        {
            text.Append(
                CultureInfo.InvariantCulture,
                $"Clock of group {string.Join(", ", ahead.Select(g => g.Group))}: "
                    + $"{HumanText.Duration(ahead.Max(g => g.Ahead))} ahead of the calendar; times to live are kept\n"
            );
        }

        if (view.Nodes.Select(n => n.Status).Where(n => n.MembershipFailure.Length > 0).ToList() is [var first, ..] cutOff)
        {
            text.Append(
                CultureInfo.InvariantCulture,
                $"Membership database: out of reach of node {string.Join(", ", cutOff.Select(n => n.Node))}. Stop no node: "
                    + $"none can start\n  {first.MembershipFailure.ReplaceLineEndings(" ")}\n"
            );
        }

        foreach (
            string line in view.Problems.Select(problem => $"Problem: {problem}").Concat(StatusAdvice.Of(view).Select(a => $"Advice: {a}"))
        )
        {
            text.Append(line.ReplaceLineEndings(" ").Replace(". ", ".\n  ", StringComparison.Ordinal)).Append('\n');
        }

        text.Append(PlacementText.Of(view.Placement))
            .Append(ArchiveText.Of(view.Archive))
            .AppendJoin("", view.Mirrors.Select(MirrorText.Of));
        return text.Append("Verification: ").Append(VerificationText.Of(view)).Append('\n').Append(CredentialText.Of(view)).ToString();
    }

    private static string What(Incident incident, NodeView node) =>
        incident.Kind switch
        {
            IncidentKind.Difference => "differs from the majority",
            _ when incident.Outcome.Length > 0 => "rebuilt after a divergence",
            _ when node.IsBackIn(incident.Group) => "recovers from a divergence",
            _ => incident.Class.Length > 0 ? $"halted: {incident.Class}" : "halted",
        };

    private static string Sign(NodeView node) =>
        node.Condition switch
        {
            _ when node.Status.StartStep is not null => "⏳",
            NodeCondition.Ready => "✅",
            NodeCondition.CatchingUp or NodeCondition.Unproven => "⏳",
            NodeCondition.NoRoom or NodeCondition.ClockOff or NodeCondition.Outside => "❗",
            NodeCondition.NotStarted => "➖",
            NodeCondition.Unknown => "❔",
            _ => "❌",
        };

    /// <summary>Why a running node does not fully take part yet.</summary>
    private static string WaitReason(ClusterView view, NodeView node) =>
        node switch
        {
            { Role: NodeRole.Recovering } when !view.HasMajority && Silent(view) is [_, ..] silent =>
                $"waits for node {string.Join(", ", silent)}",
            _ when !view.IsBootstrapped => "waits for the others",
            _ when node.Status.Groups.Any(g => g.Leader == 0) && !view.HasMajority => "no leader",
            _ => "catching up",
        };

    /// <summary>The size on disk is only an estimate of what is sent: it lacks the latest writes, and is compressed.</summary>
    private static string Copies(ClusterView view, NodeView node)
    {
        return string.Concat(node.Status.Groups.Where(group => group.CopiedBytes > 0).Select(Describe));

        string Describe(GroupStatus copy)
        {
            long size = view.Nodes.SelectMany(n => n.Status.Groups).Where(g => g.Group == copy.Group).Max(g => g.StateBytes);
            string total = size > copy.CopiedBytes ? $" of about {HumanText.Bytes(size)}" : "";
            return $"   copies group {copy.Group}: {HumanText.Bytes(copy.CopiedBytes)}{total}";
        }
    }

    private static string WhyNoRoom(NodeStatus node) =>
        StatusAdvice.IsFullDespiteFreeSpace(node)
            ? $"writes fail although {HumanText.Bytes(node.FreeBytes)} are free"
            : $"{HumanText.Bytes(node.FreeBytes)} free, writes refused";

    private static string Led(IReadOnlyList<uint> groups) =>
        groups.Count switch
        {
            0 => "no data group",
            <= MaxListedGroups => $"data group {string.Join(", ", groups)}",
            _ => $"{groups.Count} data groups",
        };

    private static int[] Silent(ClusterView view) =>
        [.. view.Nodes.Where(n => n.Condition == NodeCondition.Unreachable).Select(n => n.Status.Node)];

    private static string Line(ClusterView view, NodeView node, int roleWidth, int addressWidth)
    {
        string line =
            $"Node {(node.Status.Node == 0 ? "?" : node.Status.Node)}: {Sign(node)} "
            + $"{node.RoleText.PadRight(roleWidth)}   {node.Status.Address.PadRight(addressWidth)}";
        if (node.Status.Reachable)
        {
            line += string.Create(
                CultureInfo.InvariantCulture,
                $"   applied {node.Applied}   lag {node.Lag}   up {HumanText.Duration(TimeSpan.FromSeconds(node.Status.UptimeSeconds))}"
            );
            line = view.DataGroups > 1 ? $"{line}   leads {Led(node.LedDataGroups)}" : line;
        }

        line = node.Status.Zone.Length > 0 ? $"{line}   zone {node.Status.Zone}" : line;
        line = node.Status.HasNoRoom ? $"{line}   no room: {WhyNoRoom(node.Status)}" : line;
        if (view.OpenIncidents.FirstOrDefault(i => i.Kind != IncidentKind.NoMajority && i.Nodes.Contains(node.Status.Node)) is { } incident)
        {
            return $"{line.TrimEnd()}   {What(incident, node)} in group {incident.Group}";
        }

        line = node.Condition == NodeCondition.CatchingUp ? line + Copies(view, node) : line;
        return node.Condition switch
        {
            NodeCondition.CatchingUp when node.GroupsWithoutVote is [_, ..] groups =>
                $"{line}   no vote in group {string.Join(", ", groups)}",
            NodeCondition.CatchingUp => $"{line}   {WaitReason(view, node)}",
            NodeCondition.Outside => $"{line}   not a member",
            _ when node.Status.StartStep is { } step => $"{line}   {step}",
            NodeCondition.NotStarted => $"{line}   expected to join",
            NodeCondition.Unreachable when node.RefusesConnections => $"{line}   refuses connections",
            NodeCondition.Unproven => $"{line}   unproven in group {string.Join(", ", node.UnprovenGroups)}",
            NodeCondition.ClockOff =>
                $"{line}   clock {HumanText.Duration(node.ClockAhead.Duration())} {(node.ClockAhead > TimeSpan.Zero ? "ahead" : "behind")}",
            NodeCondition.Differs => $"{line}   differs in group {string.Join(", ", node.DifferingGroups)}",
            _ => line.TrimEnd(),
        };
    }
}
