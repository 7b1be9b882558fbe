namespace Lattice.Grains;

/// <summary>Response to the start of a backup. The backup is a snapshot file of the groups of a node, transferred in parts.</summary>
[GenerateSerializer, Immutable, Alias("lattice.backup-ticket")]
public sealed record BackupTicket
{
    /// <summary>Reason why the backup did not start and the remedy; null if it started.</summary>
    [Id(0)]
    public string? Refusal { get; init; }

    /// <summary>Number of the snapshot file: the sum of the groups' applied indexes.</summary>
    [Id(1)]
    public ulong Number { get; init; }

    /// <summary>Time of the snapshot.</summary>
    [Id(2)]
    public DateTimeOffset TakenAt { get; init; }

    /// <summary>Name of the cluster.</summary>
    [Id(3)]
    public string Cluster { get; init; } = "";

    /// <summary>Identity of the cluster.</summary>
    [Id(4)]
    public ulong ClusterId { get; init; }

    /// <summary>Version of the node's binary.</summary>
    [Id(5)]
    public string Version { get; init; } = "";

    /// <summary>The groups in the backup.</summary>
    [Id(6)]
    public IReadOnlyList<BackupGroup> Groups { get; init; } = [];

    /// <summary>Groups of the cluster that the node does not store.</summary>
    [Id(7)]
    public IReadOnlyList<uint> MissingGroups
    {
        get => field ?? [];
        init;
    }

    /// <summary>
    /// In a backup of chosen groups, for each of <see cref="Groups"/>: its encoded catalog or slot table, or no bytes if it has none.
    /// </summary>
    [Id(8)]
    public IReadOnlyList<byte[]> Layouts
    {
        get => field ?? [];
        init;
    }

    /// <summary>Size of the groups on the node's disk. The backup may compress them better.</summary>
    [Id(9)]
    public long EstimatedBytes { get; init; }

    /// <summary>
    /// Whether the node could not bring one of <see cref="Groups"/> up to date with its leader. The backup may then lack acknowledged
    /// writes.
    /// </summary>
    [Id(10)]
    public bool MayBeOutdated { get; init; }
}

/// <summary>A group in a backup.</summary>
/// <param name="Group">Group id.</param>
/// <param name="AppliedIndex">Index of the last log entry in the snapshot.</param>
/// <param name="Term">Term of that entry.</param>
/// <param name="Confirmed">Whether the other replicas had confirmed the state of this one when the backup started.</param>
[GenerateSerializer, Immutable, Alias("lattice.backup-group")]
public sealed record BackupGroup(
    [property: Id(0)] uint Group,
    [property: Id(1)] ulong AppliedIndex,
    [property: Id(2)] ulong Term,
    [property: Id(3)] bool Confirmed
);

/// <summary>A part of a backup.</summary>
/// <param name="Pieces">
/// The bytes, in arrays below the size of .NET's large object heap, which is collected late. A busy node may have none yet.
/// </param>
/// <param name="IsLast">Whether this is the last part.</param>
/// <param name="Failure">Reason why the part is missing; null if it is present.</param>
[GenerateSerializer, Immutable, Alias("lattice.backup-part")]
public sealed record BackupPart(
    [property: Id(0)] IReadOnlyList<byte[]> Pieces,
    [property: Id(1)] bool IsLast,
    [property: Id(2)] string? Failure
);
