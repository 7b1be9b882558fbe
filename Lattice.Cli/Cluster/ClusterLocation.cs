using Lattice.Client;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Cluster;

/// <summary>Addresses and credentials of a cluster.</summary>
/// <param name="Name">Name of the cluster; empty if its nodes report it.</param>
/// <param name="Members">The known nodes, ordered by id.</param>
/// <param name="Source">The configuration file or option with the addresses, for messages.</param>
internal sealed record ClusterLocation(string Name, IReadOnlyList<MemberLocation> Members, string Source)
{
    /// <summary>Whether the configuration has <c>[standby]</c>, so that the nodes may be one.</summary>
    public bool MayBeStandby { get; init; }

    /// <summary>Access token; null for none.</summary>
    public string? Token { get; init; }

    /// <summary>Certificate files; null for unencrypted connections.</summary>
    public TlsSettings? Tls { get; init; }

    public LatticeTls? ClientTls => Tls is { } tls ? new LatticeTls(tls.CertificateFile, tls.KeyFile, tls.AuthorityFile) : null;
}

/// <summary>Addresses of one node.</summary>
/// <param name="Id">Node id; 0 if unknown.</param>
/// <param name="Address">Address for other nodes, host:port. The gateway's address if only that is known.</param>
/// <param name="Gateway">Address for clients, host:port.</param>
internal sealed record MemberLocation(int Id, string Address, string Gateway)
{
    /// <summary>Describes the node for messages.</summary>
    public override string ToString() => Id == 0 ? Gateway : $"node {Id} at {Gateway}";
}
