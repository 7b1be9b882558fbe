using Lattice.Grains;

namespace Lattice.Protocol.Peers;

/// <summary>Status of a replica for a verifier. Immutable.</summary>
[GenerateSerializer, Immutable, Alias("lattice.replica-sample")]
internal sealed record ReplicaSample
{
    [Id(0)]
    public required int Node { get; init; }

    /// <summary>Incarnation of the node.</summary>
    [Id(1)]
    public required ulong Incarnation { get; init; }

    /// <summary>Start time of the node's process.</summary>
    [Id(2)]
    public required DateTimeOffset ProcessStartedAt { get; init; }

    /// <summary>Result of the replica's own verification, a <c>VerificationState</c>.</summary>
    [Id(3)]
    public required string State { get; init; }

    [Id(4)]
    public ulong Term { get; init; }

    /// <summary>Membership of the group as the replica knows it (<c>ConfigurationCodec</c>).</summary>
    [Id(5)]
    public ReadOnlyMemory<byte> Members { get; init; }

    /// <summary>Index of the first entry after which the digest is known.</summary>
    [Id(6)]
    public ulong First { get; init; }

    /// <summary>Index of the last entry after which the digest is known.</summary>
    [Id(7)]
    public ulong Last { get; init; }

    /// <summary>Index of the requested entry.</summary>
    [Id(8)]
    public ulong Index { get; init; }

    /// <summary>Digest after the requested entry in hexadecimal; empty if unknown.</summary>
    [Id(9)]
    public string Digest { get; init; } = "";

    /// <summary>Halts in this group that were reported to the node.</summary>
    [Id(10)]
    public IReadOnlyList<Incident> Halts { get; init; } = [];

    /// <summary>Whether the node has rebuilt itself, and no operator has acknowledged that.</summary>
    [Id(11)]
    public bool AwaitsAcknowledgement { get; init; }
}
