using Lattice.Grains.Access;

namespace Lattice.Node.Hosting;

/// <summary>Certificates and tokens in the status of a node.</summary>
public interface INodeCredentials
{
    /// <summary>Credentials that expire soon or have expired, the earliest first.</summary>
    IReadOnlyList<ExpiringCredential> Expiring { get; }

    /// <summary>Tokens of the cluster and of the node's tokens file; null if authentication is off.</summary>
    IReadOnlyCollection<TokenRecord>? Tokens { get; }

    /// <summary>Equal on nodes that accept the same tokens; empty if authentication is off.</summary>
    string TokensFingerprint { get; }

    /// <summary>Files that the node could not use at its next start, each with its remedy.</summary>
    IReadOnlyList<string> Problems { get; }

    /// <summary>Faults that only affect the commands on this node's host.</summary>
    IReadOnlyList<string> Warnings { get; }
}
