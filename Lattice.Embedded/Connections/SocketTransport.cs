using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Lattice.Core.Threading;
using Lattice.Grains.Abstractions.Connections;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Networking.Shared;

namespace Lattice.Embedded.Connections;

/// <summary>
/// TCP transport for Orleans. It replaces Orleans' own transport, which reads 4 KiB at a time, polls for data before each read,
/// and hands the data to another thread.
/// </summary>
internal sealed partial class SocketTransport(
    IOptions<SocketConnectionOptions> options,
    SocketPoller poller,
    ILogger<SocketTransport> logger
) : IConnectionListenerFactory, IConnectionFactory, IDisposable
{
    private readonly ConcurrentDictionary<Listener, bool> _listeners = new();
    private readonly ConcurrentDictionary<SocketConnection, bool> _connections = new();

    /// <summary>Registers the transport for the silo port, the gateway and connections to other silos.</summary>
    public static void Use(IServiceCollection services)
    {
        services.TryAddSingleton<SocketPoller>();
        foreach (
            ServiceDescriptor orleans in services
                .Where(s => s.ServiceType == typeof(IConnectionListenerFactory) || s.ServiceType == typeof(IConnectionFactory))
                .ToList()
        )
        {
            services.Remove(orleans);
            services.Add(
                new ServiceDescriptor(orleans.ServiceType, orleans.ServiceKey, typeof(SocketTransport), ServiceLifetime.Singleton)
            );
        }
    }

    /// <summary>Lets the thread of the replicas read an accepted connection from now on. Its reader must not block.</summary>
    public static void MarkUrgent(ConnectionContext connection) =>
        (connection.Features.Get<NetworkStream>() as PolledSocket)?.IsUrgent = true;

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        var listener = new Listener((IPEndPoint)endpoint, this);
        _listeners.TryAdd(listener, true);

        // The configured host name may have several addresses.
        LogListening(listener.EndPoint);
        return ValueTask.FromResult(PacedListener.Of(listener));
    }

    public async ValueTask<ConnectionContext> ConnectAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(endpoint, cancellationToken).ConfigureAwait(false);
            return Connection(socket, new NetworkStream(socket));
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Closes open listeners and connections. Orleans does not stop a silo whose start failed, and the next silo in this process
    /// could not listen.
    /// </summary>
    public void Dispose()
    {
        foreach ((Listener listener, _) in _listeners)
        {
            listener.Close();
        }

        foreach ((SocketConnection connection, _) in _connections)
        {
            connection.Abort();
        }
    }

    private SocketConnection Accepted(Socket socket) => Connection(socket, poller.Open(socket));

    private SocketConnection Connection(Socket socket, NetworkStream stream)
    {
        try
        {
            SetOptions(socket);
            var connection = new SocketConnection(socket, stream);
            _connections.TryAdd(connection, true);
            connection.ConnectionClosed.Register(() => _connections.TryRemove(connection, out _));
            return connection;
        }
        catch
        {
            stream.Dispose();
            throw;
        }
    }

    private void SetOptions(Socket socket)
    {
        SocketConnectionOptions wanted = options.Value;
        Set("TCP_NODELAY", SocketOptionLevel.Tcp, SocketOptionName.NoDelay, wanted.NoDelay ? 1 : 0);
        if (wanted.KeepAlive)
        {
            Set("SO_KEEPALIVE", SocketOptionLevel.Socket, SocketOptionName.KeepAlive, 1);
            Set("TCP_KEEPIDLE", SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, wanted.KeepAliveTimeSeconds);
            Set("TCP_KEEPINTVL", SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, wanted.KeepAliveIntervalSeconds);
            Set("TCP_KEEPCNT", SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, wanted.KeepAliveRetryCount);
        }

        void Set(string name, SocketOptionLevel level, SocketOptionName option, int value) =>
            OptionalSocketOption.Set(socket, name, value, logger, target => target.SetSocketOption(level, option, value));
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Listening at {Address}")]
    private partial void LogListening(EndPoint address);

    private sealed class Listener : IConnectionListener
    {
        private const int Backlog = 512;
        private static readonly TimeSpan WhenFull = TimeSpan.FromMilliseconds(100);

        private readonly SocketTransport _transport;
        private readonly Socket _listening;

        public Listener(IPEndPoint endpoint, SocketTransport transport)
        {
            _transport = transport;
            _listening = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                // A restarted node can bind its port while connections of the previous process are in TIME_WAIT. Windows allows
                // that anyway. There, the option would let the node take a port on which another program listens.
                if (!OperatingSystem.IsWindows())
                {
                    _listening.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
                }

                if (endpoint.Address.Equals(IPAddress.IPv6Any))
                {
                    _listening.DualMode = true;
                }

                _listening.Bind(endpoint);
                _listening.Listen(Backlog);
            }
            catch (Exception e)
            {
                _listening.Dispose();
                throw e is SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse }
                    ? new AddressInUseException(e.Message, e)
                    : e;
            }

            EndPoint = _listening.LocalEndPoint!;
        }

        public EndPoint EndPoint { get; }

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (true)
            {
                Socket socket;
                try
                {
                    socket = await _listening.AcceptAsync(cancellationToken).ConfigureAwait(false);
                }
                catch (Exception e) when (e is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.OperationAborted })
                {
                    // The listener is closed.
                    return null;
                }
                catch (SocketException e) when (e.SocketErrorCode is SocketError.TooManyOpenSockets)
                {
                    // Connections wait in the backlog until the process may open files again. Until then, every attempt fails
                    // immediately.
                    await Task.Delay(WhenFull, cancellationToken).ConfigureAwait(false);
                    continue;
                }
                catch (SocketException)
                {
                    // The client has already disconnected.
                    continue;
                }

                try
                {
                    return _transport.Accepted(socket);
                }
                catch (Exception e) when (e is SocketException or IOException)
                {
                    // The client has disconnected in the meantime.
                    socket.Dispose();
                }
            }
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
        {
            Close();
            return ValueTask.CompletedTask;
        }

        public void Close() => _listening.Dispose();

        public ValueTask DisposeAsync() => UnbindAsync();
    }
}
