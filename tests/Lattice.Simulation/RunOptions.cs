using Lattice.Simulation.Runtime;

namespace Lattice.Simulation;

/// <summary>The inputs that determine a run.</summary>
internal sealed record RunOptions
{
    public required ulong Seed { get; init; }

    /// <summary>Commands and queries of all clients together.</summary>
    public int Operations { get; init; } = 2_000;

    /// <summary>Number of nodes; null: drawn from the seed.</summary>
    public int? Nodes { get; init; }

    /// <summary>Name of a rule to break on purpose.</summary>
    public string? Break { get; init; }

    /// <summary>Whether the cluster begins at a feature level that the present version raises.</summary>
    public bool HasOldData { get; init; }

    /// <summary>Whether to corrupt memory and disks.</summary>
    public bool Corrupts { get; init; }

    /// <summary>The only kind of corruption to inject; null: every kind.</summary>
    public string? OnlyCorruption { get; init; }

    /// <summary>Kinds of faults to omit.</summary>
    public IReadOnlyList<string> Without { get; init; } = [];

    /// <summary>Number of faults after which no more are injected; null: no limit.</summary>
    public int? MaxFaults { get; init; }

    /// <summary>Receives the lines of the readable trace.</summary>
    public Action<string>? Trace { get; init; }
}

internal sealed record RunReport(ulong Seed, string? Failure, ulong Fingerprint, TimeSpan VirtualTime, long Events, Coverage Coverage)
{
    public IReadOnlyCollection<string> FaultKinds { get; init; } = [];

    public int Faults { get; init; }
}
