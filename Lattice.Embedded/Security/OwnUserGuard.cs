using System.Net;
using Lattice.Embedded.Connections;
using Lattice.Node.Admission;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Embedded.Security;

/// <summary>
/// Keeps other machines away from a silo without tokens, and on Linux other users too, as PostgreSQL's peer authentication does. Silos
/// with tokens and insecure ones have no such guard, and its static methods then add nothing.
/// </summary>
/// <param name="log">Gets the rejections.</param>
/// <param name="dataDirectory">That of the node; null for a silo without a node.</param>
internal sealed class OwnUserGuard(AccessLog log, string? dataDirectory) : IDisposable
{
    private readonly LocalUsers? _users = OperatingSystem.IsLinux() ? LocalUsers.Open(dataDirectory) : null;

    /// <summary>Gives incoming connections the feature <see cref="Stranger"/>, for a port that explains its rejections.</summary>
    /// <param name="connections">Connection pipeline of the port.</param>
    /// <param name="node">Services of the node.</param>
    public static void Mark(IConnectionBuilder connections, IServiceProvider node)
    {
        if (node.GetService<OwnUserGuard>() is { } guard)
        {
            connections.Use(next => context => guard.TryIdentify(context, isIncoming: true) ? next(context) : Task.CompletedTask);
        }
    }

    /// <summary>Closes the incoming connections of strangers.</summary>
    public static void Close(IConnectionBuilder connections, string what)
    {
        Mark(connections, connections.ApplicationServices);
        connections.Use(next => context => context.Features.Get<Stranger>()?.Reject(what) is null ? next(context) : Task.CompletedTask);
    }

    /// <summary>Checks connections to other nodes. Another user could listen at the port of a stopped node, and get its records.</summary>
    public static void CheckOutgoing(IConnectionBuilder connections)
    {
        if (connections.ApplicationServices.GetService<OwnUserGuard>() is { } guard)
        {
            connections.Use(next => context => guard.ContinueOutgoingAsync(context, next));
        }
    }

    public void Dispose()
    {
        if (OperatingSystem.IsLinux())
        {
            _users?.Dispose();
        }
    }

    private Task ContinueOutgoingAsync(ConnectionContext context, ConnectionDelegate next)
    {
        if (!TryIdentify(context, isIncoming: false))
        {
            return Task.FromException(new ConnectionRefusedException("the other node has stopped listening"));
        }

        return context.Features.Get<Stranger>()?.Reject("an outgoing connection to a node") is null
            ? next(context)
            : Task.FromException(new ConnectionRefusedException("the other end is another user or another machine"));
    }

    /// <summary>Marks the connection if its other end is a stranger.</summary>
    /// <returns>False if that end has closed its socket. That is no rejection, so it is not logged.</returns>
    private bool TryIdentify(ConnectionContext context, bool isIncoming)
    {
        if (context.RemoteEndPoint is not IPEndPoint remote || !HostAddress.IsLoopback(remote.Address))
        {
            context.Features.Set(new Stranger("not at a loopback address", context.RemoteEndPoint, log));
            return true;
        }

        if (!OperatingSystem.IsLinux())
        {
            return true;
        }

        uint? owner = isIncoming
            ? _users!.Sockets.OfClient(remote, (IPEndPoint)context.LocalEndPoint!)
            : _users!.Sockets.OfListener(remote);
        if (owner is { } user && !_users.Trusts(user))
        {
            context.Features.Set(new Stranger($"the user with the id {user}", remote, log));
        }

        return owner is not null;
    }
}
