using System.Globalization;
using System.Text;
using Lattice.Grains;

namespace Lattice.Cli.Commands.Admin;

/// <summary>
/// JSON output of <c>lattice admin trace</c>, documented in <c>docs/json-output.md</c>. Fields may be added, never changed or removed.
/// </summary>
internal sealed record TraceReport
{
    public required string Cluster { get; init; }

    public required IReadOnlyList<TracedNodeReport> Nodes { get; init; }

    public required IReadOnlyList<TraceEventReport> Events { get; init; }

    public static TraceReport Of(TraceStory story) =>
        new()
        {
            Cluster = story.Name,
            Nodes = [.. story.Nodes.Select(n => new TracedNodeReport(n.Node, n.Reachable, n.Recorded))],
            Events =
            [
                .. story.Events.Select(e => new TraceEventReport(
                    e.Lamport,
                    e.Time,
                    e.Node,
                    e.Group,
                    e.Kind,
                    e.Peer,
                    e.Term,
                    e.Index,
                    e.Text
                )),
            ],
        };

    /// <summary>Formats the events as text, one line each.</summary>
    public static string Text(TraceStory story)
    {
        var text = new StringBuilder();
        foreach (TraceLine line in story.Events)
        {
            string group = line.Group?.ToString(CultureInfo.InvariantCulture) ?? "-";
            text.AppendLine(
                CultureInfo.InvariantCulture,
                $"{line.Lamport}  {line.Time.UtcDateTime:yyyy-MM-dd HH:mm:ss.ffffff}Z  node {line.Node, -2}  group {group, -3}  {line.Text}"
            );
        }

        return text.ToString();
    }
}

internal sealed record TracedNodeReport(int Node, bool Reachable, long Recorded);

internal sealed record TraceEventReport(
    ulong Lamport,
    DateTimeOffset Time,
    int Node,
    uint? Group,
    string Kind,
    int Peer,
    ulong Term,
    ulong Index,
    string Text
);
