using System.Diagnostics.CodeAnalysis;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Verification;

namespace Lattice.Node.Status;

/// <summary>The values of the texts in a status. Null for a text of another version.</summary>
[SuppressMessage("Naming", "CA1708", Justification = "The analyzer takes the two extension blocks for members with one name.")]
public static class ReplicaStates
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

    /// <summary>A removed node learns nothing any more, so its groups and its findings about others may be outdated.</summary>
    public static bool IsInformed(NodeStatus node) =>
        !node.Groups.Any(g => g is { Group: SystemCatalog.Group, RaftRole: RaftRole.Removed });

    private static T? Parse<T>(string text)
        where T : struct, Enum => Enum.TryParse(text, out T value) ? value : null;
}
