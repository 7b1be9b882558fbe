using Lattice.Core.Consensus;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Node.Hosting;

namespace Lattice.Node.Peers;

/// <summary>Members of the cluster and their addresses, from the configuration file and from later membership changes.</summary>
public sealed class MemberDirectory(NodeInfo info, ReplicaHost host)
{
    /// <summary>
    /// Returns the configured nodes and the members of the system group. Removed nodes are excluded even if the configuration
    /// file still lists them.
    /// </summary>
    public SortedSet<int> Members()
    {
        ReplicaStatus? system = host.StatusOf(0);
        var members = new SortedSet<int>(info.Addresses.Keys);
        if (system is not null && !system.Configuration.Voters.IsEmpty)
        {
            members.UnionWith(system.Configuration.Voters);
            members.UnionWith(system.Configuration.Learners);
            members.ExceptWith(system.Configuration.Removed);
        }

        if (system?.Role == RaftRole.Removed)
        {
            // A removed node knows only the members before its own removal.
            members.Remove(info.Node);
        }

        return members;
    }

    /// <summary>Returns the members, and nodes that an operator added but that have not joined yet.</summary>
    internal SortedSet<int> Expected() => [.. Members(), .. host.Registry.Addresses.Keys];

    /// <summary>Returns the <see cref="Expected"/> nodes without this one.</summary>
    public IEnumerable<int> Others() => Expected().Where(node => node != info.Node);

    /// <summary>
    /// Returns all known silo addresses of a node. The registered and the configured address can differ while a node moves.
    /// </summary>
    internal IEnumerable<string> AddressesOf(int node) =>
        new[] { host.Registry.Addresses.GetValueOrDefault(node, ""), info.Addresses.GetValueOrDefault(node, "") }.Where(a => a.Length > 0);

    /// <summary>Returns the silo address of a node; empty if unknown.</summary>
    public string AddressOf(int node) => info.Addresses.GetValueOrDefault(node) ?? host.Registry.Addresses.GetValueOrDefault(node, "");
}
