namespace Lattice.Grains;

/// <summary>Usage of the cluster by its tokens.</summary>
/// <param name="Applications">The valid tokens, by name.</param>
/// <param name="IsComplete">False if a node did not answer, or is still counting. The figures are then too low.</param>
[GenerateSerializer, Immutable, Alias("lattice.usage-report")]
public sealed record TokenUsageReport([property: Id(0)] IReadOnlyList<ApplicationUsage> Applications, [property: Id(1)] bool IsComplete);

/// <summary>Usage by one token.</summary>
/// <param name="Name">Name of the token.</param>
[GenerateSerializer, Immutable, Alias("lattice.application-usage")]
public sealed record ApplicationUsage([property: Id(0)] string Name)
{
    /// <summary>Records under the prefixes that the token may write; null if it has no such grant.</summary>
    [Id(1)]
    public long? Records { get; init; }

    /// <summary>Size of their keys and values, and of the token's leases.</summary>
    [Id(2)]
    public long? Bytes { get; init; }

    /// <summary>The token's limit on its bytes; null if it has none.</summary>
    [Id(3)]
    public long? QuotaBytes { get; init; }

    /// <summary>Accepted requests since the nodes started.</summary>
    [Id(4)]
    public long Requests { get; init; }

    /// <summary>Accepted requests a second, as the mean of the last few seconds.</summary>
    [Id(5)]
    public double RequestsPerSecond { get; init; }

    /// <summary>The token's limit on its requests a second; null if it has none.</summary>
    [Id(6)]
    public long? QuotaRequests { get; init; }

    /// <summary>Requests that a quota has rejected since the nodes started.</summary>
    [Id(7)]
    public long Rejected { get; init; }

    /// <summary>Size of the token's etcd keys, their history and its etcd leases; null if no node has loaded that key space.</summary>
    [Id(8)]
    public long? EtcdBytes { get; init; }
}
