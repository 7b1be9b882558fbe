using System.Globalization;
using Lattice.Cli.Output;
using Lattice.Grains;
using Lattice.Node.Status;
using Lattice.Silo.Status;
using Spectre.Console;

namespace Lattice.Cli.Status;

/// <summary>
/// The tables of <c>lattice status --verbose</c>: groups, links, disks, verifiers and placement. They fit a terminal with 80 columns.
/// </summary>
internal static class StatusDetails
{
    public static void Write(IAnsiConsole console, ClusterView view, int? onlyNode)
    {
        List<NodeView> nodes = [.. view.Nodes.Where(n => n.Status.Reachable && (onlyNode is null || n.Status.Node == onlyNode))];
        List<NodeStatus> all = [.. view.Nodes.Where(n => n.Status.Reachable).Select(n => n.Status)];
        console.WriteLine();
        console.Write(Groups(nodes, all));
        console.WriteLine();
        console.Write(Links(nodes));
        console.WriteLine();
        console.Write(Disks(nodes));
        console.WriteLine();
        console.Write(Verifiers(view));
        if (nodes.Exists(node => node.Status.Watchers > 0 || node.Status.HistoryBytes > 0))
        {
            console.WriteLine();
            console.Write(Watches(nodes));
        }

        if (view.HistoryId != 0)
        {
            console.WriteLine();
            console.WriteLine($"History: {view.HistoryId:x16}");
        }

        if (view.Placement is { } placement)
        {
            console.WriteLine();
            console.WriteLine(PlacementText.Summary(placement));
            console.Write(Placement(placement));
        }
    }

    private static Table Placement(PlacementReport placement)
    {
        Table table = New(padding: 2, "Group", "Slots", "Size", "Led by", "Nodes", "Moving");
        foreach (PlacedGroupReport g in placement.Groups)
        {
            string leader = g.Leader == 0 ? "none" : Text(g.Leader);
            Row(
                table,
                Text(g.Group),
                Text(g.Slots),
                HumanText.Bytes(g.Bytes),
                leader,
                string.Join(' ', g.Nodes),
                string.Join(", ", PlacementText.Moves(g))
            );
        }

        return table;
    }

    private static Table Groups(List<NodeView> nodes, List<NodeStatus> all)
    {
        Table table = New(padding: 1, "Group", "Node", "Role", "Term", "Commit", "Applied", "Lag", "Log", "State", "Agreed");
        foreach (uint group in nodes.SelectMany(n => n.Status.Groups).Select(g => g.Group).Distinct().Order())
        {
            var summary = GroupView.Of(group, all);
            foreach (NodeView node in nodes)
            {
                if (node.Status.Groups.FirstOrDefault(g => g.Group == group) is { } replica)
                {
                    Row(
                        table,
                        group == 0 ? "system" : Text(group),
                        Text(node.Status.Node),
                        replica.Role,
                        Text(replica.Term),
                        Text(replica.Commit),
                        Text(replica.Applied),
                        Text(summary.LagOf(replica)),
                        HumanText.Bytes(replica.LogBytes),
                        replica.Verification,
                        Text(replica.AgreedIndex)
                    );
                }
            }
        }

        return table;
    }

    private static Table Links(List<NodeView> nodes)
    {
        Table table = New(padding: 3, "From", "To", "State", "Round trip", "Failed sends");
        foreach (NodeView node in nodes)
        {
            foreach (PeerLink link in node.Status.Peers)
            {
                Row(
                    table,
                    Text(node.Status.Node),
                    Text(link.Node),
                    link.Alive ? "alive" : "silent",
                    link.RoundTripUs > 0 ? HumanText.Microseconds(link.RoundTripUs) : "unknown",
                    Text(link.FailedSends)
                );
            }
        }

        return table;
    }

    private static Table Watches(List<NodeView> nodes)
    {
        Table table = New(padding: 2, "Node", "Watchers", "Kept changes");
        foreach (NodeStatus status in nodes.Select(node => node.Status))
        {
            Row(table, Text(status.Node), $"{status.Watchers}", HumanText.Bytes(status.HistoryBytes));
        }

        return table;
    }

    private static Table Disks(List<NodeView> nodes)
    {
        Table table = New(padding: 2, "Node", "Data", "Free", "Reserve", "Version", "Level", "Durability");
        foreach (NodeView node in nodes)
        {
            NodeStatus status = node.Status;
            Row(
                table,
                Text(status.Node),
                HumanText.Bytes(status.DataBytes),
                HumanText.Bytes(status.FreeBytes),
                status.ReserveBytes > 0 ? HumanText.Bytes(status.ReserveBytes) : "none",
                status.Version.Split('+')[0],
                Level(status),
                status.SyncOnWrite ? "synced on a majority" : "background sync"
            );
        }

        return table;
    }

    private static Table Verifiers(ClusterView view)
    {
        Table table = New(padding: 2, "Group", "Verdict", "Looked", "At entry", "Agreed", "At entry", "Compared", "Missing");
        foreach (VerifierReport v in view.Verifiers)
        {
            string agreed = v.AgreedAgeSeconds is { } age ? Ago(age) : "never";
            Row(
                table,
                v.Group == 0 ? "system" : Text(v.Group),
                v.Verdict,
                Ago(v.AgeSeconds),
                Text(v.Index),
                agreed,
                Text(v.AgreedIndex),
                string.Join(" ", v.Compared),
                string.Join(" ", v.NotCompared)
            );
        }

        return table;
    }

    private static string Ago(double seconds) => $"{HumanText.Duration(TimeSpan.FromSeconds(seconds))} ago";

    private static string Level(NodeStatus status) =>
        status.NewestLevel > status.Level ? $"{Text(status.Level)}, knows {Text(status.NewestLevel)}" : Text(status.Level);

    private static Table New(int padding, params ReadOnlySpan<string> columns)
    {
        Table table = new Table().NoBorder();
        foreach (string column in columns)
        {
            table.AddColumn(new TableColumn(new Text(column)).NoWrap().PadRight(padding));
        }

        return table;
    }

    private static void Row(Table table, params string[] cells) => table.AddRow(cells.Select(c => new Text(c)));

    private static string Text(IFormattable value) => value.ToString(null, CultureInfo.InvariantCulture);
}
