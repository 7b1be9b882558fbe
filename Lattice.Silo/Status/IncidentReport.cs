using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Lattice.Grains;

namespace Lattice.Silo.Status;

/// <summary>JSON format of <c>lattice admin incidents --json</c>, see <c>docs/json-output.md</c>. Fields may only be added.</summary>
public sealed record IncidentsReport(IReadOnlyList<IncidentReport> Incidents, IReadOnlyList<uint> SilentGroups, string? StorageFailure)
{
    public static IncidentsReport Of(IncidentHistory history) =>
        new([.. history.Incidents.Select(IncidentReport.Of)], history.SilentGroups, history.StorageFailure);
}

public sealed partial record IncidentReport
{
    public required string Id { get; init; }

    public required DateTimeOffset At { get; init; }

    public required string Kind { get; init; }

    public required IReadOnlyList<int> Nodes { get; init; }

    public required uint Group { get; init; }

    public required ulong Index { get; init; }

    public required string State { get; init; }

    public required string Message { get; init; }

    public required string Check { get; init; }

    public required string Class { get; init; }

    public required string RootCause { get; init; }

    public required double Confidence { get; init; }

    public required string Report { get; init; }

    public required string Outcome { get; init; }

    public DateTimeOffset? ResolvedAt { get; init; }

    internal static IncidentReport Of(Incident incident) =>
        new()
        {
            Id = incident.Id,
            At = incident.At,
            Kind = Word(incident.Kind),
            Nodes = incident.Nodes,
            Group = incident.Group,
            Index = incident.Index,
            State = incident.IsOpen ? "open" : "resolved",
            Message = incident.Message,
            Check = incident.Check,
            Class = incident.Class,
            RootCause = KeyInRootCause().Replace(incident.RootCause, "…"),
            Confidence = Math.Round(incident.Confidence, 3),
            Report = incident.Report,
            Outcome = incident.Outcome,
            ResolvedAt = incident.ResolvedAt,
        };

    /// <summary>Incidents that releases up to 0.6.0 have stored name a key. The status page must not show it.</summary>
    [GeneratedRegex("(?<= (record|on) ').*(?=')", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex KeyInRootCause();

    /// <summary>Formats the incident as text: description, cause, report and outcome.</summary>
    public static string Text(Incident incident)
    {
        var text = new StringBuilder();
        text.Append(
            CultureInfo.InvariantCulture,
            $"{incident.At.UtcDateTime:yyyy-MM-dd HH:mm:ss}Z  {(incident.IsOpen ? "open    " : "resolved")}  group "
                + $"{incident.Group}  {Summary(incident)}\n"
        );
        Append(text, incident.Message);
        Append(
            text,
            incident.RootCause.Length > 0
                ? string.Create(CultureInfo.InvariantCulture, $"Cause, {incident.Confidence:P0} sure: {incident.RootCause}")
                : ""
        );
        Append(text, incident.Report.Length > 0 ? $"Report {incident.Id}: {incident.Report} on node {incident.Nodes[0]}" : "");
        Append(
            text,
            incident.ResolvedAt is { } resolved
                ? string.Create(CultureInfo.InvariantCulture, $"Resolved {resolved.UtcDateTime:yyyy-MM-dd HH:mm:ss}Z: {incident.Outcome}")
                : incident.Outcome
        );
        return text.ToString();
    }

    /// <summary>Returns the nodes and the kind of the incident in a few words.</summary>
    public static string Summary(Incident incident) =>
        incident.Kind switch
        {
            IncidentKind.Halt when incident is { IsOpen: true, Outcome.Length: > 0 } =>
                $"node {incident.Nodes[0]} has rebuilt itself{(incident.Class.Length > 0 ? $" after {incident.Class}" : "")}",
            IncidentKind.Halt => $"node {incident.Nodes[0]} halted{(incident.Class.Length > 0 ? $": {incident.Class}" : "")}",
            IncidentKind.Difference => $"node {incident.Nodes[0]} differs from the majority",
            _ when incident.Nodes.Count == 1 => $"node {incident.Nodes[0]} has found a difference that no majority decides",
            _ => $"nodes {string.Join(", ", incident.Nodes)} differ without a majority",
        };

    private static string Word(IncidentKind kind) =>
        kind switch
        {
            IncidentKind.Halt => "halt",
            IncidentKind.Difference => "difference",
            _ => "no-majority",
        };

    private static void Append(StringBuilder text, string line)
    {
        if (line.Length > 0)
        {
            text.Append("    ").Append(line).Append('\n');
        }
    }
}
