using Lattice.Core.Consensus;

namespace Lattice.Core.Verification;

/// <summary>Digest of a replica at one entry, and the range of entries at which it can be compared. Immutable.</summary>
public sealed record DigestSample
{
    public required int Node { get; init; }

    public required ulong Incarnation { get; init; }

    /// <summary>Result of the replica's own comparison with the others.</summary>
    public required VerificationState State { get; init; }

    public ulong Term { get; init; }

    /// <summary>The configuration that the replica has applied.</summary>
    public Configuration Members { get; init; } = Configuration.Empty;

    /// <summary>First entry with a known digest.</summary>
    public ulong First { get; init; }

    /// <summary>Last entry with a known digest; 0: none.</summary>
    public ulong Last { get; init; }

    /// <summary>The requested entry.</summary>
    public ulong Index { get; init; }

    /// <summary>Digest after the requested entry, which also covers its term; null: unknown.</summary>
    public UInt128? Digest { get; init; }

    /// <summary>Whether the digest after an entry is known.</summary>
    internal bool Covers(ulong index) => Last > 0 && index >= First && index <= Last;
}
