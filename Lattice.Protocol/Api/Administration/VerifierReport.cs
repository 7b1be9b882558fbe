namespace Lattice.Grains;

/// <summary>Result of a verifier's latest comparison of the replicas of a group.</summary>
[GenerateSerializer, Immutable, Alias("lattice.verifier-report")]
public sealed record VerifierReport
{
    /// <summary>Group id.</summary>
    [Id(0)]
    public required uint Group { get; init; }

    /// <summary>Agree, Differ, NoMajority, NoCommonEntry or NothingToCompare; empty before the first comparison.</summary>
    [Id(1)]
    public string Verdict { get; init; } = "";

    /// <summary>Seconds since the comparison.</summary>
    [Id(2)]
    public double AgeSeconds { get; init; }

    /// <summary>Index of the log entry after which the states were compared; 0 if none.</summary>
    [Id(3)]
    public ulong Index { get; init; }

    /// <summary>Index of the last log entry after which all compared replicas agreed; 0 if none.</summary>
    [Id(4)]
    public ulong AgreedIndex { get; init; }

    /// <summary>Seconds since the replicas last agreed; null if they have not yet.</summary>
    [Id(5)]
    public double? AgreedAgeSeconds { get; init; }

    /// <summary>Ids of the compared nodes.</summary>
    [Id(6)]
    public IReadOnlyList<int> Compared { get; init; } = [];

    /// <summary>Ids of members that did not respond or had no log entry in common with the others.</summary>
    [Id(7)]
    public IReadOnlyList<int> NotCompared { get; init; } = [];

    /// <summary>Open incidents, newest first.</summary>
    [Id(8)]
    public IReadOnlyList<Incident> OpenIncidents { get; init; } = [];

    /// <summary>Whether the group is unchanged since the comparison. Idle groups are compared in turn, so the report may be old.</summary>
    [Id(9)]
    public bool IsIdle { get; init; }
}
