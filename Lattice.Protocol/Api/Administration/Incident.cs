namespace Lattice.Grains;

/// <summary>Type of an incident.</summary>
public enum IncidentKind
{
    /// <summary>A node detected that its own state was wrong, and stopped.</summary>
    Halt = 1,

    /// <summary>A replica's state differs from that of the majority, and its node has not stopped.</summary>
    Difference = 2,

    /// <summary>The replicas of a group differ, and no majority agrees. The group does not serve requests.</summary>
    NoMajority = 3,
}

/// <summary>A disagreement between the replicas of a group.</summary>
[GenerateSerializer, Immutable, Alias("lattice.incident")]
public sealed record Incident
{
    /// <summary>Incident id; for a halt, the id of its report.</summary>
    [Id(0)]
    public required string Id { get; init; }

    /// <summary>Time of detection.</summary>
    [Id(1)]
    public required DateTimeOffset At { get; init; }

    /// <summary>Group id.</summary>
    [Id(2)]
    public required uint Group { get; init; }

    /// <summary>Type of the incident.</summary>
    [Id(3)]
    public required IncidentKind Kind { get; init; }

    /// <summary>Nodes whose replicas are or may be wrong.</summary>
    [Id(4)]
    public IReadOnlyList<int> Nodes { get; init; } = [];

    /// <summary>Index of the log entry; 0 if unknown.</summary>
    [Id(5)]
    public ulong Index { get; init; }

    /// <summary>
    /// The check that detected the incident, as named in the report; empty for the comparison of all replicas, or if unknown.
    /// </summary>
    [Id(6)]
    public string Check { get; init; } = "";

    /// <summary>Description of the incident in a sentence.</summary>
    [Id(7)]
    public string Message { get; init; } = "";

    /// <summary>Cause class from the node's report; empty if there is no report yet.</summary>
    [Id(8)]
    public string Class { get; init; } = "";

    /// <summary>Root cause from the report, in a sentence.</summary>
    [Id(9)]
    public string RootCause { get; init; } = "";

    /// <summary>Confidence in the root cause, from 0 to 1.</summary>
    [Id(10)]
    public double Confidence { get; init; }

    /// <summary>Original path of the report on the node; empty if unknown.</summary>
    [Id(11)]
    public string Report { get; init; } = "";

    /// <summary>Outcome of the incident.</summary>
    [Id(12)]
    public string Outcome { get; init; } = "";

    /// <summary>Time of resolution; null if the incident is open.</summary>
    [Id(13)]
    public DateTimeOffset? ResolvedAt { get; init; }

    /// <summary>Start time of the process that halted. A later start time means that the node was restarted.</summary>
    [Id(14)]
    public DateTimeOffset ProcessStartedAt { get; init; }

    /// <summary>Whether the incident is unresolved.</summary>
    public bool IsOpen => ResolvedAt is null;
}

/// <summary>Incidents of a cluster.</summary>
[GenerateSerializer, Immutable, Alias("lattice.incident-history")]
public sealed record IncidentHistory
{
    /// <summary>The latest incidents, newest first.</summary>
    [Id(0)]
    public IReadOnlyList<Incident> Incidents { get; init; } = [];

    /// <summary>Groups whose verifier did not respond. Their incidents are missing.</summary>
    [Id(1)]
    public IReadOnlyList<uint> SilentGroups { get; init; } = [];

    /// <summary>Reason why the storage is unavailable and only incidents in memory are listed; null if the storage was read.</summary>
    [Id(2)]
    public string? StorageFailure { get; init; }
}
