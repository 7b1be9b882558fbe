namespace Lattice.Node.Peers;

/// <summary>Routes to the addresses that a membership database has for the nodes.</summary>
public interface IMembershipRoutes
{
    /// <summary>Returns null if the membership lists no live process of the node, and the same object until the node restarts.</summary>
    IPeerRoute? Route(int node);
}
