using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;
using Lattice.Core.Disk;
using Lattice.Core.Startup;
using Lattice.Embedded.Connections;

namespace Lattice.Embedded.Security;

/// <summary>The users that a silo without tokens trusts: root, and its own.</summary>
[SupportedOSPlatform("linux")]
internal sealed class LocalUsers : IDisposable
{
    private const uint Root = 0;

    private readonly uint _own;

    private LocalUsers(SocketOwners sockets, uint own) => (Sockets, _own) = (sockets, own);

    public SocketOwners Sockets { get; }

    /// <param name="dataDirectory">That of the node; null for a silo without a node.</param>
    /// <exception cref="NodeStartException">The system does not say which user has a socket.</exception>
    public static LocalUsers Open(string? dataDirectory)
    {
        SocketOwners sockets;
        try
        {
            sockets = new SocketOwners();
        }
        catch (Win32Exception e)
        {
            throw CannotTellUsersApart(e.Message);
        }

        using var probe = new TcpListener(IPAddress.Loopback, 0);
        probe.Start();
        if (sockets.OfListener((IPEndPoint)probe.LocalEndpoint) is not { } user)
        {
            sockets.Dispose();
            throw CannotTellUsersApart("The kernel lacks tcp_diag");
        }

        return new LocalUsers(sockets, user == Root ? OwnerOfParent(dataDirectory) : user);
    }

    public bool Trusts(uint user) => user == Root || user == _own;

    public void Dispose() => Sockets.Dispose();

    /// <summary>Root may start a node beside those of the service. The folder of their data belongs to the service's user.</summary>
    private static uint OwnerOfParent(string? dataDirectory) =>
        Path.GetDirectoryName(dataDirectory) is { } parent && Directory.Exists(parent) ? FileOwner.UserOf(parent) : Root;

    private static NodeStartException CannotTellUsersApart(string why) =>
        new(
            $"This system does not say which user has opened a connection (NETLINK_SOCK_DIAG: {why}), so a node without tokens cannot "
                + "keep other users out. Set up tokens with 'lattice cert init', or set [security] insecure = true to serve all users."
        );
}
