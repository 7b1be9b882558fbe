using Lattice.Silo.Embedding;

namespace Lattice.Silo;

/// <summary>
/// Options of a Lattice node in an application's silo. Without any option, the node is a cluster of its own, for development. A
/// cluster of several nodes needs <see cref="Node"/>, <see cref="DataDirectory"/> and <see cref="Peers"/>.
/// </summary>
public sealed partial class LatticeOptions
{
    /// <summary>Id of this node, 1 to 999. Required with several <see cref="Peers"/>.</summary>
    public int? Node { get; set; }

    /// <summary>
    /// Data directory of this node. Required with <see cref="Peers"/>, and in a deployed container. Otherwise the default is a
    /// directory for this application and user.
    /// </summary>
    public string? DataDirectory { get; set; }

    /// <summary>
    /// All nodes of the cluster, including this one. If empty, the node is alone, and its silo has the addresses that the application
    /// configures for Orleans, or else 127.0.0.1:11111 and the gateway 127.0.0.1:30000.
    /// </summary>
    public LatticePeers Peers { get; } = [];
}
