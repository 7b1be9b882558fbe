using System.Collections.ObjectModel;

namespace Lattice.Silo.Embedding;

/// <summary>The nodes of the cluster.</summary>
public sealed class LatticePeers : Collection<LatticePeer>
{
    internal LatticePeers() { }

    /// <summary>Adds a node.</summary>
    /// <param name="id">Node id, 1 to 999.</param>
    /// <param name="address">host:port of its silo, for the other silos.</param>
    /// <param name="gateway">host:port of its gateway, for clients. Null: the default, the silo's port plus 25,000.</param>
    public void Add(int id, string address, string? gateway = null) =>
        Add(
            new LatticePeer
            {
                Id = id,
                Address = address,
                Gateway = gateway,
            }
        );
}

/// <summary>A node of the cluster.</summary>
public sealed class LatticePeer
{
    /// <summary>Node id, 1 to 999.</summary>
    public int Id { get; set; }

    /// <summary>host:port of the silo, for the other silos.</summary>
    public string Address { get; set; } = "";

    /// <summary>host:port of the gateway, for clients. Null: the default, the silo's port plus 25,000.</summary>
    public string? Gateway { get; set; }
}
