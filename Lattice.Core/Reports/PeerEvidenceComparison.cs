using Lattice.Core.Divergences;

namespace Lattice.Core.Reports;

/// <summary>Combines the evidence of all nodes with the divergence found on one of them.</summary>
internal static class PeerEvidenceComparison
{
    // More keys would not improve the check whether other nodes have the same fault.
    private const int MaxKeys = 16;

    /// <summary>Creates the request for evidence.</summary>
    /// <param name="applied">Last entry in the state of the diverged replica; 0: none.</param>
    public static PeerEvidenceRequest Ask(Divergence divergence, ulong applied)
    {
        ArgumentNullException.ThrowIfNull(divergence);
        bool isOfEntry = divergence.OwnDigest is not null || divergence.Digests.Count > 0;
        return new PeerEvidenceRequest(
            divergence.Group,
            divergence.Kind,
            isOfEntry ? divergence.Entry.Index : applied,
            divergence.Entry.Index,
            [.. divergence.Records.Take(MaxKeys).Select(r => r.Key)]
        );
    }

    /// <summary>Whether some nodes may still reach the entry at which digests are compared.</summary>
    public static bool IsIncomplete(PeerEvidenceRequest request, IReadOnlyCollection<PeerEvidence> others)
    {
        ArgumentNullException.ThrowIfNull(request);
        return request.DigestAt > 0 && others.Any(o => o.Digest is null);
    }

    /// <summary>Adds the evidence to the divergence.</summary>
    /// <param name="own">Evidence from the diverged node.</param>
    /// <param name="others">Evidence from the other nodes.</param>
    public static Divergence Join(
        Divergence divergence,
        PeerEvidenceRequest request,
        PeerEvidence own,
        IReadOnlyCollection<PeerEvidence> others
    )
    {
        ArgumentNullException.ThrowIfNull(divergence);
        ArgumentNullException.ThrowIfNull(request);
        ArgumentNullException.ThrowIfNull(own);
        ArgumentNullException.ThrowIfNull(others);
        var digests = divergence.Digests.ToDictionary(d => d.Node);
        Add(digests, request, own with { Digest = divergence.OwnDigest ?? own.Digest });
        foreach (PeerEvidence other in others)
        {
            Add(digests, request, other);
        }

        return divergence with
        {
            Digests = [.. digests.Values.OrderBy(d => d.Node)],
            Nodes = [.. others.Append(own).Select(t => t.Node).OrderBy(n => n.Node)],
            Checks = divergence.Checks with
            {
                SameEntryBytesOnPeers = SameEntry(own, others) ?? divergence.Checks.SameEntryBytesOnPeers,
                OtherReplicasAffected = others.Count == 0 ? divergence.Checks.OtherReplicasAffected : others.Count(o => o.IsAffected),
            },
        };
    }

    private static bool? SameEntry(PeerEvidence own, IReadOnlyCollection<PeerEvidence> others)
    {
        UInt128[] theirs = [.. others.Select(o => o.EntryHash).OfType<UInt128>()];
        return own.EntryHash is not { } mine || theirs.Length == 0 ? null : theirs.All(hash => hash == mine);
    }

    // Digests collected during the arbitration take precedence over later ones.
    private static void Add(Dictionary<int, ReplicaDigest> digests, PeerEvidenceRequest request, PeerEvidence said)
    {
        if (said.Digest is { } digest)
        {
            digests.TryAdd(said.Node.Node, new ReplicaDigest(said.Node.Node, request.DigestAt, digest));
        }
    }
}
