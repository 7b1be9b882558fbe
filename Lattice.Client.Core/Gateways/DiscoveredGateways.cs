using System.Net;
using Lattice.Grains;
using Lattice.Protocol.Streams;

namespace Lattice.Client.Core.Gateways;

/// <summary>A gateway in the client's pool.</summary>
/// <param name="Address">Its address, host:port.</param>
/// <param name="Node">Id of the connected node; 0 if not connected.</param>
/// <param name="IsConfigured">Whether the application configured it. Configured gateways are never removed.</param>
internal readonly record struct KnownGateway(string Address, int Node, bool IsConfigured);

/// <summary>
/// Computes how a client's gateways change when the cluster reports its members. A member's address may be unreachable from the
/// client, for example from outside a container network. So a node that is already connected by another address keeps it.
/// </summary>
internal sealed class DiscoveredGateways
{
    /// <summary>Compares the client's gateways with the members.</summary>
    /// <param name="known">The client's gateways.</param>
    /// <param name="members">The running members; empty if the node does not report them.</param>
    /// <param name="askedAt">Address of the gateway that reported the members.</param>
    public DiscoveredGateways(IReadOnlyList<KnownGateway> known, IReadOnlyList<MemberGateway> members, string askedAt)
    {
        if (members.Count == 0)
        {
            return;
        }

        // A loopback address is valid only for clients on the node's own host.
        bool isLocal = IsOnlyLocal(askedAt);
        Added =
        [
            .. members
                .Where(m => known.All(k => k.Node != m.Node && k.Address != m.Address) && (isLocal || !IsOnlyLocal(m.Address)))
                .Select(m => m.Address),
        ];
        Dropped = known
            .Where(k =>
                !k.IsConfigured
                && (k.Node == 0 ? members.All(m => m.Address != k.Address) : known.Any(other => other.IsConfigured && other.Node == k.Node))
            )
            .Select(k => k.Address)
            .ToHashSet();
    }

    /// <summary>Addresses to add.</summary>
    public IReadOnlyList<string> Added { get; } = [];

    /// <summary>Addresses to remove: no member has them, or their node is also connected by a configured address.</summary>
    public IReadOnlySet<string> Dropped { get; } = new HashSet<string>();

    public bool IsChange => Added.Count + Dropped.Count > 0;

    private static bool IsOnlyLocal(string address)
    {
        string host = NetworkAddress.TryParse(address)?.Host ?? "";
        return host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
            || (
                IPAddress.TryParse(host, out IPAddress? ip)
                && (IPAddress.IsLoopback(ip) || ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any))
            );
    }
}
