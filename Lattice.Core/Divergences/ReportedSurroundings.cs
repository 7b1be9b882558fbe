namespace Lattice.Core.Divergences;

/// <summary>A node's own description at the time of the report.</summary>
public sealed record ReportedNode
{
    public required int Node { get; init; }

    /// <summary>Version of Lattice.</summary>
    public required string Version { get; init; }

    /// <summary>Hash that identifies the node's code and runtime.</summary>
    public required string Build { get; init; }

    /// <summary>Hash of the limits that the state machines apply; null: unknown.</summary>
    public string? LimitsHash { get; init; }

    /// <summary>Relevant settings, by full name.</summary>
    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();

    /// <summary>Versions of the formats that the node writes, by name.</summary>
    public IReadOnlyDictionary<string, int> Formats { get; init; } = new Dictionary<string, int>();

    public required long UptimeSeconds { get; init; }
}

/// <summary>A node's machine. Values that the system does not provide are null or missing.</summary>
public sealed record ReportedMachine
{
    /// <summary>Processor model.</summary>
    public string? Processor { get; init; }

    /// <summary>Logical processors.</summary>
    public required int Cores { get; init; }

    public long? MemoryBytes { get; init; }

    /// <summary>Operating system and kernel version.</summary>
    public required string Kernel { get; init; }

    /// <summary>Error counters of the memory controllers since the machine started; empty: not provided by the kernel.</summary>
    public IReadOnlyList<MemoryErrors> MemoryErrors { get; init; } = [];

    /// <summary>Error counters of devices and file systems; empty: not provided by the kernel.</summary>
    public IReadOnlyList<DeviceErrors> DeviceErrors { get; init; } = [];
}

/// <summary>Error counters of a memory controller.</summary>
public sealed record MemoryErrors(string Controller, long Corrected, long Uncorrected);

/// <summary>An error counter of a device or a file system.</summary>
public sealed record DeviceErrors(string Device, string Counter, long Count);

/// <summary>An event of the causal trace.</summary>
public sealed record ReportedEvent
{
    /// <summary>Lamport timestamp: lower than that of all events it caused.</summary>
    public required ulong Lamport { get; init; }

    public required int Node { get; init; }

    /// <summary>UTC time by the clock of that node.</summary>
    public required DateTimeOffset Time { get; init; }

    /// <summary>The group; null: the whole node.</summary>
    public uint? Group { get; init; }

    /// <summary>Kind of event.</summary>
    public required string Kind { get; init; }

    /// <summary>Description in one sentence.</summary>
    public required string Text { get; init; }

    /// <summary>Index of the entry concerned.</summary>
    public ulong? Index { get; init; }

    /// <summary>The term concerned.</summary>
    public ulong? Term { get; init; }
}
