using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Lattice.Embedded.Connections;

/// <summary>
/// Accepts one connection at a time while the process has few file descriptors left. A <see cref="PortGuard"/> gets each connection
/// later, on another thread. So a burst could otherwise take all descriptors for a moment, and the node could not open its next file.
/// </summary>
/// <param name="inner">The listener.</param>
/// <param name="openFiles">Open-file limit of the process.</param>
/// <param name="longestWait">Limits the wait for the guard, which may also keep a connection.</param>
internal sealed class PacedListener(IConnectionListener inner, int openFiles, TimeSpan longestWait) : IConnectionListener
{
    private const int FewDescriptors = 64;

    // Cancelled when the last connection is closed; null if that has left enough descriptors.
    private CancellationToken? _lastClosed;

    public EndPoint EndPoint => inner.EndPoint;

    public static IConnectionListener Of(IConnectionListener inner) =>
        new PacedListener(inner, OpenFileLimit.Value, TimeSpan.FromMilliseconds(100));

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        if (_lastClosed is { } closed)
        {
            await Task.Delay(longestWait, closed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        ConnectionContext? connection = await inner.AcceptAsync(cancellationToken).ConfigureAwait(false);
        _lastClosed = connection is not null && LeavesFewDescriptors(connection) ? connection.ConnectionClosed : null;
        return connection;
    }

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => inner.UnbindAsync(cancellationToken);

    public ValueTask DisposeAsync() => inner.DisposeAsync();

    /// <summary>The system assigns the lowest free number, so all lower ones are in use.</summary>
    private bool LeavesFewDescriptors(ConnectionContext connection) =>
        connection.Features.Get<IConnectionSocketFeature>()?.Socket.Handle >= openFiles - FewDescriptors;
}
