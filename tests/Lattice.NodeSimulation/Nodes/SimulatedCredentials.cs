using Lattice.Grains.Access;
using Lattice.Node.Admission;
using Lattice.Node.Hosting;

namespace Lattice.NodeSimulation.Nodes;

/// <summary>The tokens of a node, without certificates.</summary>
internal sealed class SimulatedCredentials(NodeInfo node, TokenStore? tokens = null) : INodeCredentials
{
    public IReadOnlyList<ExpiringCredential> Expiring => [];

    public IReadOnlyCollection<TokenRecord>? Tokens => tokens?.Current;

    public string TokensFingerprint => tokens?.FingerprintIn(node.ClusterName) ?? "";

    public IReadOnlyList<string> Problems => [];

    public IReadOnlyList<string> Warnings => [];
}
