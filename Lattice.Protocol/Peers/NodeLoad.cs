namespace Lattice.Protocol.Peers;

/// <summary>Load of a node, serialized between nodes.</summary>
[GenerateSerializer, Immutable, Alias("lattice.node-load")]
internal sealed record NodeLoad
{
    [Id(0)]
    public required int Node { get; init; }

    /// <summary>Address of the node's web page, host:port; empty if it has none.</summary>
    [Id(1)]
    public string Page { get; init; } = "";

    /// <summary>The requested samples, oldest first.</summary>
    [Id(2)]
    public IReadOnlyList<LoadPoint> Samples { get; init; } = [];

    /// <summary>Whether verification is enabled on the node.</summary>
    [Id(3)]
    public bool Verifies { get; init; }

    /// <summary>Diverged replicas that the node knows of since its start.</summary>
    [Id(4)]
    public long Divergences { get; init; }

    /// <summary>Median time to verify a batch over the last minute, in microseconds; 0 if none was verified.</summary>
    [Id(5)]
    public double VerificationP50Us { get; init; }

    /// <summary>99th percentile of the time to verify a batch over the last minute, in microseconds.</summary>
    [Id(6)]
    public double VerificationP99Us { get; init; }

    /// <summary>Scrub rounds completed since the start.</summary>
    [Id(7)]
    public long ScrubRounds { get; init; }

    /// <summary>Error found by the scrub; null if none.</summary>
    [Id(8)]
    public string? ScrubDifference { get; init; }

    /// <summary>Whether the node rejects writes because the volume of its log is full.</summary>
    [Id(9)]
    public bool DiskFull { get; init; }

    /// <summary>The node's clock, which timestamps the samples, in Unix milliseconds.</summary>
    [Id(10)]
    public long ClockMs { get; init; }
}

/// <summary>A serializable <c>LoadSample</c>.</summary>
[GenerateSerializer, Immutable, Alias("lattice.load-point")]
internal readonly record struct LoadPoint(
    [property: Id(0)] long At,
    [property: Id(1)] double WritesPerSecond,
    [property: Id(2)] double ReadsPerSecond,
    [property: Id(3)] double FailuresPerSecond,
    [property: Id(4)] double WriteP50Us,
    [property: Id(5)] double WriteP99Us,
    [property: Id(6)] double ReadP50Us,
    [property: Id(7)] double ReadP99Us
);
