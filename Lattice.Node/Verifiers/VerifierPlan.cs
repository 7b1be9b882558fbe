using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Core.Verification;

namespace Lattice.Node.Verifiers;

/// <summary>Decides which groups a node compares in one round of its <see cref="VerifierScheduler"/>.</summary>
/// <param name="node">This node.</param>
/// <param name="alive">The nodes that respond, including this one.</param>
internal sealed class VerifierPlan(int node, IReadOnlySet<int> alive)
{
    private const double IdleIntervalSeconds = 9;

    // Keeps the cost of idle groups independent of their number.
    private const int IdleGroupsPerRound = 4;

    /// <summary>The leader triggers a group's verifier. Without one, all voters do, but no replica that joins or leaves.</summary>
    public bool IsResponsible(ReplicaStatus replica) =>
        replica.Leader == node || (replica.Leader == 0 && replica.Role != RaftRole.Removed && replica.Configuration.IsVoter(node));

    /// <summary>Whether all members that respond have agreed at the current last entry, or there is only one.</summary>
    public bool IsIdle(ReplicaStatus replica, VerifierReport report)
    {
        int responding = 0;
        bool areCompared = true;
        foreach (int member in alive)
        {
            if (replica.Configuration.IsMember(member))
            {
                responding++;
                areCompared &= report.Compared.Contains(member);
            }
        }

        return report.OpenIncidents.Count == 0
            && replica.Verification is not (VerificationState.NoMajority or VerificationState.Diverged)
            && (
                responding < 2
                    ? report.Verdict == nameof(DigestAgreement.NothingToCompare)
                    : areCompared && report.Compared.Count == responding && report.AgreedIndex == replica.Applied.Index
            );
    }

    /// <summary>The idle groups whose turn it is: those with the oldest reports.</summary>
    public static IEnumerable<uint> DueOf(IEnumerable<VerifierReport> idle) =>
        idle.Where(report => report.AgeSeconds >= IdleIntervalSeconds || report.NotCompared.Count > 0)
            .OrderByDescending(report => report.AgeSeconds)
            .Take(IdleGroupsPerRound)
            .Select(report => report.Group);
}
