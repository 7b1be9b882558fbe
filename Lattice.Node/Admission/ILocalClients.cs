using Lattice.Client;

namespace Lattice.Node.Admission;

/// <summary>Clients inside the node, for callers that have none. Their requests are admitted like those from the network.</summary>
public interface ILocalClients
{
    LatticeClient For(ClientIdentity identity);

    /// <summary>Waits until the keys of the transactions that have been answered are unlocked.</summary>
    Task DrainAsync();
}
