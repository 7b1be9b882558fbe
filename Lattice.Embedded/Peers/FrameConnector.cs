using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Lattice.Embedded.Connections;
using Lattice.Embedded.Security;
using Lattice.Grains.Abstractions.Connections;
using Lattice.Node.Peers;
using Lattice.Protocol.Streams;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Networking.Shared;

namespace Lattice.Embedded.Peers;

/// <summary>
/// Connects to the port of a peer's silo to send frames. The connection passes through the same middleware as silo connections:
/// encryption, the cluster secret and failure detection.
/// </summary>
internal sealed partial class FrameConnector : IPeerConnector
{
    // TCP_USER_TIMEOUT: closes a connection whose data is unacknowledged for this long. After a network partition, a new
    // connection works immediately, but this one only after its next retransmission.
    private const int UnconfirmedMs = 2000;
    private const int TcpUserTimeout = 18;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly Lazy<ConnectionDelegate> _pipeline;
    private readonly Func<string> _address;
    private readonly bool _noDelay;
    private readonly ILogger _logger;

    /// <summary>Uses the connection options of the silo.</summary>
    public FrameConnector(
        IServiceProvider services,
        ILocalSiloDetails silo,
        IOptions<SiloConnectionOptions> options,
        IOptions<SocketConnectionOptions> sockets,
        ILogger<FrameConnector> logger
    )
        : this(
            services,
            AddressOf(silo),
            ((SiloConnectionOptions.ISiloConnectionBuilderOptions)options.Value).ConfigureSiloOutboundBuilder,
            sockets,
            logger
        ) { }

    private FrameConnector(
        IServiceProvider services,
        Func<string> address,
        Action<IConnectionBuilder> addMiddleware,
        IOptions<SocketConnectionOptions> sockets,
        ILogger<FrameConnector> logger
    )
    {
        // Lazy because of a circular dependency: failure detection is part of the pipeline, needs the peers' addresses, and their
        // directory needs this class.
        _pipeline = new Lazy<ConnectionDelegate>(() =>
        {
            var builder = new ConnectionBuilder(services);
            addMiddleware(builder);
            return builder.Run(static context => context.Features.Get<PendingConnection>()!.Use(context)).Build();
        });
        _noDelay = sockets.Value.NoDelay;
        (_address, _logger) = (address, logger);
    }

    /// <inheritdoc/>
    public string Address => _address();

    /// <summary>Returns a connector without the failure detection, which needs the node's replicas.</summary>
    /// <param name="services">The services of the process.</param>
    /// <param name="address">The address of a node that has no silo; null: that of the silo.</param>
    public static FrameConnector WithoutReplicas(IServiceProvider services, string? address = null) =>
        new(
            services,
            address is null ? AddressOf(services.GetRequiredService<ILocalSiloDetails>()) : () => address,
            ConnectionGuards.ProtectOutgoing,
            services.GetRequiredService<IOptions<SocketConnectionOptions>>(),
            services.GetRequiredService<ILogger<FrameConnector>>()
        );

    /// <inheritdoc/>
    public async Task<FrameConnection?> ConnectAsync(EndPoint peer, ReadOnlyMemory<byte> beginning)
    {
        using var deadline = new CancellationTokenSource(Timeout);
        try
        {
            return await OpenAsync<FrameConnection>(
                    peer,
                    (context, socket, opened) => HoldOpenAsync(context, socket, beginning, opened),
                    deadline.Token
                )
                .ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // Frames take another route or are resent, and the next attempt follows.
            LogNotConnected(peer, e.Message);
            return null;
        }
    }

    /// <inheritdoc/>
    public Task<byte[]> AskAsync(EndPoint peer, ReadOnlyMemory<byte> beginning, CancellationToken deadline) =>
        OpenAsync<byte[]>(peer, (context, _, answered) => ReadResponseAsync(context, beginning, answered), deadline);

    private static Func<string> AddressOf(ILocalSiloDetails silo) => () => silo.SiloAddress.Endpoint.ToString();

    /// <summary>Holds an outgoing connection until it closes.</summary>
    private static async Task HoldOpenAsync(
        ConnectionContext context,
        Socket socket,
        ReadOnlyMemory<byte> beginning,
        TaskCompletionSource<FrameConnection> opened
    )
    {
        PipeWriter output = context.Transport.Output;
        await output.WriteAsync(beginning).ConfigureAwait(false);
        var connection = new FrameConnection(socket, output);
        opened.TrySetResult(connection);
        try
        {
            // The peer sends nothing. The read completes when the peer closes the connection.
            await context.Transport.Input.ReadAsync().ConfigureAwait(false);
        }
        finally
        {
            connection.Abort();
        }
    }

    private static async Task ReadResponseAsync(
        ConnectionContext context,
        ReadOnlyMemory<byte> beginning,
        TaskCompletionSource<byte[]> answered
    )
    {
        await context.Transport.Output.WriteAsync(beginning).ConfigureAwait(false);
        if (await FrameStream.TakeOneAsync(context.Transport.Input, NodeProtocol.LongestFrame).ConfigureAwait(false) is { } answer)
        {
            answered.TrySetResult(answer);
        }
    }

    private async Task<T> OpenAsync<T>(
        EndPoint peer,
        Func<ConnectionContext, Socket, TaskCompletionSource<T>, Task> use,
        CancellationToken deadline
    )
    {
        // A dual-mode socket tries all addresses of a DNS name.
        Socket socket =
            peer is IPEndPoint
                ? new Socket(peer.AddressFamily, SocketType.Stream, ProtocolType.Tcp)
                : new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            OptionalSocketOption.Set(socket, "TCP_NODELAY", _noDelay ? 1 : 0, _logger, target => target.NoDelay = _noDelay);
            if (OperatingSystem.IsLinux())
            {
                byte[] timeout = BitConverter.GetBytes(UnconfirmedMs);
                OptionalSocketOption.Set(socket, "TCP_USER_TIMEOUT", UnconfirmedMs, _logger, target =>
                    target.SetRawSocketOption((int)ProtocolType.Tcp, TcpUserTimeout, timeout)
                );
            }

            await socket.ConnectAsync(peer, deadline).ConfigureAwait(false);
            var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
            _ = RunAsync(socket, new PendingConnection(context => use(context, socket, result)), result);
            return await result.Task.WaitAsync(deadline).ConfigureAwait(false);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private async Task RunAsync<T>(Socket socket, PendingConnection opening, TaskCompletionSource<T> result)
    {
        try
        {
            var connection = new SocketConnection(socket);
            await using (connection.ConfigureAwait(false))
            {
                connection.Features.Set(opening);
                await _pipeline.Value(connection).ConfigureAwait(false);
            }

            result.TrySetException(new IOException("The peer closed the connection."));
        }
        catch (Exception e)
        {
            // Fails the pending connection attempt. Has no effect on a connection that was already in use.
            result.TrySetException(new IOException(e.Message, e));
        }
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "No connection for frames to {Peer}: {Problem}")]
    private partial void LogNotConnected(EndPoint peer, string problem);

    private sealed record PendingConnection(Func<ConnectionContext, Task> Use);
}
