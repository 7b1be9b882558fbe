using System.Collections.Concurrent;
using System.Net;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Node.Hosting;
using Lattice.Protocol.Streams;

namespace Lattice.Node.Peers;

/// <summary>
/// Routes to peers through addresses from configuration files, operators and the peers themselves. They work before Orleans'
/// membership is available. Raft and the records of the system group depend on that.
/// </summary>
internal sealed class PeerRoutes(
    NodeInfo self,
    ReplicaHost host,
    MemberDirectory members,
    PeerDirectory peers,
    IPeerConnector connector,
    TimeProvider time
) : IDisposable
{
    private readonly ConcurrentDictionary<int, AddressedRoute> _routes = new();

    // Addresses from the peers' own greetings. A node that moves announces its address before any configuration contains it.
    private readonly ConcurrentDictionary<int, string> _announced = new();

    public void Dispose()
    {
        foreach (AddressedRoute route in _routes.Values)
        {
            route.Dispose();
        }
    }

    internal IPeerRoute Route(int node) =>
        _routes.GetOrAdd(node, static (node, self) => new AddressedRoute(() => self.ConnectAsync(node)), this);

    /// <summary>Checks the greeting of a connecting node.</summary>
    /// <returns>Reason for a rejection; null if the node is a peer.</returns>
    internal string? Check(PeerGreeting greeting)
    {
        if (!string.Equals(greeting.Cluster, self.ClusterName, StringComparison.Ordinal))
        {
            return $"node {greeting.From} of the cluster '{greeting.Cluster}' at {greeting.Address} takes this one, "
                + $"of '{self.ClusterName}', for a peer: two clusters use the same addresses. Correct the peers in the configuration files";
        }

        if (greeting.To != self.Node || greeting.From == self.Node)
        {
            return $"node {greeting.From} at {greeting.Address} takes this one, node {self.Node}, for node {greeting.To}: "
                + "their configuration files have different addresses for it. Correct the peers there";
        }

        return greeting is { From: PeerGreeting.NoNode, Asks: false }
            ? $"a silo without a node, at {greeting.Address}, sends frames"
            : null;
    }

    /// <summary>Notes the address of a peer that has connected.</summary>
    internal void Accept(PeerGreeting greeting)
    {
        if (greeting.From != PeerGreeting.NoNode)
        {
            _announced[greeting.From] = greeting.Address;
            (Route(greeting.From) as AddressedRoute)?.ResetRetryDelay();
        }
    }

    /// <inheritdoc cref="PeerGreeting.AskAsync"/>
    internal Task<Outcome> AskAsync(int node, PeerRequest kind, ReadOnlyMemory<byte> body) =>
        Greeting(node, asks: true).AskAsync(connector, AddressesOf(node), kind, body, time, CancellationToken.None);

    /// <summary>Returns the first bytes of a connection for frames.</summary>
    internal ReadOnlyMemory<byte> BeginningFor(int node) => Greeting(node, asks: false).Encode();

    private async Task<FrameConnection?> ConnectAsync(int node)
    {
        foreach (EndPoint address in AddressesOf(node))
        {
            if (await connector.ConnectAsync(address, BeginningFor(node)).ConfigureAwait(false) is { } connection)
            {
                return connection;
            }
        }

        return null;
    }

    private PeerGreeting Greeting(int to, bool asks) =>
        new(self.ClusterName, self.Node, to, connector.Address, asks)
        {
            Requires = Protection.Decode(host.Protections),
            History = host.HistoryId,
        };

    private IEnumerable<EndPoint> AddressesOf(int node) =>
        members
            .AddressesOf(node)
            .Prepend(_announced.GetValueOrDefault(node, ""))
            .Prepend(AddressInDatabase(node))
            .Where(a => a.Length > 0)
            .Distinct(StringComparer.Ordinal)
            .Select(address => NetworkAddress.Parse(address).ToEndPoint());

    // With a membership database, frames go to this address, so the configured one may be outdated.
    private string AddressInDatabase(int node) =>
        peers.Database is { IsInUse: true } ? peers.Known.FirstOrDefault(peer => peer.Node == node).Address?.Endpoint.ToString() ?? "" : "";
}
