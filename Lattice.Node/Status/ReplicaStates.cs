using Lattice.Core.Consensus;
using Lattice.Core.Verification;

namespace Lattice.Node.Status;

/// <summary>The values of the texts in a status. Null for a text of another version.</summary>
internal static class ReplicaStates
{
    extension(GroupStatus replica)
    {
        public RaftRole? RaftRole => Parse<RaftRole>(replica.Role);

        public VerificationState? State => Parse<VerificationState>(replica.Verification);
    }

    extension(VerifierReport report)
    {
        public DigestAgreement? Agreement => Parse<DigestAgreement>(report.Verdict);
    }

    private static T? Parse<T>(string text)
        where T : struct, Enum => Enum.TryParse(text, out T value) ? value : null;
}
