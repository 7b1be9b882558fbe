using System.Net;
using Lattice.Core.Startup;
using Lattice.Node.Peers;

namespace Lattice.Node.LifeCycle;

/// <summary>The steps with which a host starts a node whose data is open (<see cref="NodeLifeCycle.OpenAsync"/>).</summary>
public interface INodeStart
{
    /// <summary>Whether <see cref="ServeAsync"/> has been called.</summary>
    bool HasServed { get; }

    /// <summary>Checks that the node has the protections which its data requires. The host calls it before it listens.</summary>
    /// <exception cref="NodeStartException">It lacks one.</exception>
    void RequireProtections();

    /// <summary>Asks the peers which protections they require. Only a node with a membership database needs this step.</summary>
    /// <exception cref="NodeStartException">It lacks one.</exception>
    Task RequireProtectionsOfPeersAsync(IPeerConnector peers);

    /// <summary>Exchanges withdrawals with the peers. The host calls it when it listens for them, and before it serves.</summary>
    Task ExchangeWithdrawalsAsync();

    /// <summary>Connects the replicas to their peers. A later call replaces the routes.</summary>
    /// <param name="membership">Null: the addresses of the configuration and of the system group.</param>
    void Connect(IMembershipRoutes? membership);

    /// <summary>Creates the route to an address from the membership, for <see cref="IMembershipRoutes"/>.</summary>
    AddressedRoute CreateRoute(int node, EndPoint address);

    /// <summary>Starts the replicas, and handles their failures.</summary>
    /// <param name="failed">Called as soon as it is certain that the node cannot go on. Its report may not be written yet.</param>
    /// <param name="stopping">Ends a rebuild, which the next start then continues.</param>
    /// <returns>Completes when the host has to stop; never faulted.</returns>
    Task ServeAsync(Action<Exception> failed, CancellationToken stopping);

    /// <summary>Starts the archiver. <see cref="INodeStop"/> ends it.</summary>
    Task StartArchiverAsync(CancellationToken cancellation);
}
