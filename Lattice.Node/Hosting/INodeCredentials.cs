using Lattice.Grains.Access;

namespace Lattice.Node.Hosting;

/// <summary>Certificates and tokens in the status of a node.</summary>
internal interface INodeCredentials
{
    /// <summary>Credentials that expire soon or have expired, the earliest first.</summary>
    IReadOnlyList<ExpiringCredential> Expiring { get; }

    /// <summary>Tokens of the cluster and of the node's tokens file; null if authentication is off.</summary>
    IReadOnlyCollection<TokenRecord>? Tokens { get; }

    /// <summary>Equal on nodes that accept the same tokens; empty if authentication is off.</summary>
    string TokensFingerprint { get; }
}
