namespace Lattice.Grains;

/// <summary>Progress of a node in checking all its data.</summary>
[GenerateSerializer, Immutable, Alias("lattice.verify-progress")]
public sealed record VerifyProgress
{
    /// <summary>Reason why the progress is unknown; null if the node responded.</summary>
    [Id(0)]
    public string? Failure { get; init; }

    /// <summary>Number of the requested round.</summary>
    [Id(1)]
    public long Round { get; init; }

    /// <summary>Number of completed rounds.</summary>
    [Id(2)]
    public long Completed { get; init; }

    /// <summary>Part that is being read.</summary>
    [Id(3)]
    public string Part { get; init; } = "";

    /// <summary>Number of completed parts.</summary>
    [Id(4)]
    public int PartsDone { get; init; }

    /// <summary>Number of parts in a round.</summary>
    [Id(5)]
    public int Parts { get; init; }

    /// <summary>Bytes read in this round.</summary>
    [Id(6)]
    public long Bytes { get; init; }

    /// <summary>Description of the error found; null if none so far.</summary>
    [Id(7)]
    public string? Difference { get; init; }
}
