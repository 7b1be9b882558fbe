using Lattice.Core.Divergences;

namespace Lattice.Core.Reports;

/// <summary>Request for evidence that a diverged node sends to the other nodes, and to itself, before it stops.</summary>
/// <param name="Group">The group; null: the whole node is affected.</param>
/// <param name="Kind">The check that found the divergence.</param>
/// <param name="DigestAt">Entry at which to compare digests; 0: none.</param>
/// <param name="Entry">Entry at which the divergence was found; 0: none.</param>
/// <param name="Keys">Records that differ.</param>
internal sealed record PeerEvidenceRequest(
    uint? Group,
    DivergenceKind Kind,
    ulong DigestAt,
    ulong Entry,
    IReadOnlyList<ReadOnlyMemory<byte>> Keys
);

/// <summary>Evidence from one node.</summary>
/// <param name="Digest">Digest of its state after the requested entry; null: not applied yet, or no longer known.</param>
/// <param name="EntryHash">Hash of the entry at which the divergence was found, from its log; null: the log does not have the
/// entry.</param>
/// <param name="IsAffected">Whether the node has the same fault.</param>
internal sealed record PeerEvidence(ReportedNode Node, UInt128? Digest, UInt128? EntryHash, bool IsAffected);
