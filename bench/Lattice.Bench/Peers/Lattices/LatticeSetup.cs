namespace Lattice.Bench.Peers.Lattices;

/// <summary>Configuration of the measured Lattice nodes.</summary>
/// <param name="Binary">The published binary.</param>
/// <param name="Shards">Number of data groups.</param>
/// <param name="Verify">Whether writes are verified before they are acknowledged.</param>
/// <param name="Nodes">Number of nodes.</param>
internal sealed record LatticeSetup(string Binary, int Shards, bool Verify, int Nodes = 3)
{
    /// <summary>Nodes that store each group; 0: all.</summary>
    public int Replicas { get; init; }

    /// <summary>The cores that a node believes to have; 0: those of the machine.</summary>
    public int Cores { get; init; }

    /// <summary>The setting <c>memory_mb</c>; 0: the default.</summary>
    public int MemoryMb { get; init; }

    /// <summary>Whether the cluster writes an encrypted archive to a directory on the same disk.</summary>
    public bool IsArchived { get; init; }

    /// <summary>The archive that the nodes follow as a standby, with its key beside it; null: none.</summary>
    public string? Source { get; init; }

    /// <summary>Whether clients need tokens.</summary>
    public bool HasTokens
    {
        get => field || HasTls;
        init;
    }

    /// <summary>Whether all connections have mutual TLS, also those of etcd beside it. Clients then use a token too.</summary>
    public bool HasTls { get; init; }
}
