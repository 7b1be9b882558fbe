using Lattice.Core.Consensus;
using Lattice.Core.Divergences;

namespace Lattice.Core.Verification;

/// <summary>Describes what a comparison of digests found.</summary>
internal static class DigestDivergence
{
    /// <param name="neverAgreed">Whether the state has never matched another replica's: it differed from the start.</param>
    public static Divergence Undecided(uint group, DigestArbitration arbitration, bool neverAgreed) =>
        new()
        {
            Kind = DivergenceKind.PeerDigest,
            Phase = neverAgreed ? DivergencePhase.Boot : DivergencePhase.Exchange,
            Group = group,
            Entry = arbitration.Entry,
            Verdict = DivergenceVerdict.NoMajority,
            Message =
                $"The state of group {group} after entry {arbitration.Entry.Index} differs from another replica's, "
                + "and no majority decides which is correct.",
            Digests = arbitration.Digests,
            Checks = new DivergenceChecks { ModelAgreed = true },
        };

    public static Divergence Minority(uint group, DigestArbitration arbitration, bool neverAgreed) =>
        Undecided(group, arbitration, neverAgreed) with
        {
            Verdict = DivergenceVerdict.Minority,
            Message = $"The state of group {group} after entry {arbitration.Entry.Index} differs from the majority's.",
        };

    public static Divergence NotRepeated(uint group, LogPosition entry, IReadOnlyList<ReplicaDigest> digests) =>
        new()
        {
            Kind = DivergenceKind.PeerDigest,
            Phase = DivergencePhase.Exchange,
            Group = group,
            Entry = entry,
            Message =
                digests.Count > 1
                    ? $"The state of group {group} after entry {entry.Index} differs from another replica's, "
                        + "and executing the entry again gives the other replica's state."
                    : $"Executing entry {entry.Index} of group {group} again gives a different state than the first execution.",
            Digests = digests,
            Checks = new DivergenceChecks { ModelAgreed = true, ExecutionRepeatedAgrees = false },
        };
}
