using System.Net;
using System.Net.Sockets;
using Lattice.Node.Settings;
using Lattice.Silo.Configuration;

namespace Lattice.Embedded.Configuration;

/// <summary>
/// Detects a node whose host name resolves to a loopback address on its own host. Debian and Ubuntu write such a line into
/// <c>/etc/hosts</c> (127.0.1.1). The node would listen on loopback only, and other nodes would connect to their own loopback
/// interface.
/// </summary>
internal static class LoopbackNameCheck
{
    /// <summary>Returns an error message if the name of this node resolves to loopback; else null.</summary>
    /// <param name="settings">Settings of this node.</param>
    /// <param name="remote">A node on another host.</param>
    public static string? ProblemOf(NodeSettings settings, PeerSettings remote)
    {
        if (FindHidden(settings) is not { } hidden)
        {
            return null;
        }

        string own = AddressTowards(remote) is { } address ? $", {address}," : "";
        return $"the name {hidden.Name} of node {settings.Node} resolves to {hidden.Address} on this host, which other hosts "
            + $"cannot reach. Debian and Ubuntu write this into /etc/hosts. Replace {hidden.Address} there by the address of "
            + $"this host{own} or use addresses instead of names in the files of all nodes.";
    }

    /// <summary>
    /// Returns a warning if all nodes are on this host. The setup may be intended, but clients on other hosts cannot connect.
    /// </summary>
    public static IEnumerable<string> Warnings(NodeSettings settings)
    {
        if (FindHidden(settings) is { } hidden && hidden.Name != "localhost")
        {
            yield return $"the name {hidden.Name} of node {settings.Node} resolves to {hidden.Address} on this host, so only "
                + $"clients on this host can connect to the node. To allow others, replace {hidden.Address} in /etc/hosts by an "
                + "address that they can reach.";
        }
    }

    /// <summary>Whether a name is known, and has only loopback addresses.</summary>
    public static bool IsLoopback(string name) => Find(name) is { Length: > 0 } known && Array.TrueForAll(known, IPAddress.IsLoopback);

    private static (string Name, IPAddress Address)? FindHidden(NodeSettings settings)
    {
        foreach (
            string host in settings
                .Cluster.Peers.Where(p => p.Id == settings.Node)
                .SelectMany(p => (string[])[p.Address, p.Gateway])
                .Select(a => HostPort.Parse(a).Host)
                .Distinct(StringComparer.Ordinal)
        )
        {
            if (!IPAddress.TryParse(host, out _) && Find(host) is { Length: > 0 } known && Array.TrueForAll(known, IPAddress.IsLoopback))
            {
                return (host, known[0]);
            }
        }

        return null;
    }

    private static IPAddress[] Find(string host)
    {
        try
        {
            return Dns.GetHostAddresses(host);
        }
        catch (SocketException)
        {
            // The name may not be in DNS yet. If it is wrong, the start of the node reports it.
            return [];
        }
    }

    /// <summary>
    /// Returns the local address that the routing table selects for a connection to the other node; null: no route. Sends no
    /// packets.
    /// </summary>
    private static IPAddress? AddressTowards(PeerSettings remote)
    {
        (string host, int port) = HostPort.Parse(remote.Address);
        try
        {
            using var socket = new UdpClient(host, port);
            return (socket.Client.LocalEndPoint as IPEndPoint)?.Address is { } address && !IPAddress.IsLoopback(address) ? address : null;
        }
        catch (SocketException)
        {
            return null;
        }
    }
}
