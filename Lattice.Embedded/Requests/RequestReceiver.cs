using Lattice.Core.Telemetry;
using Lattice.Grains.Connections;
using Lattice.Node.Admission;
using Lattice.Protocol.Streams;
using Lattice.Silo.Configuration;
using Lattice.Silo.Connections;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Orleans.Runtime.Messaging;
using RefusalReason = Lattice.Silo.Connections.RefusalReason;

namespace Lattice.Silo.Requests;

/// <summary>
/// Serves the gateway connections that begin with the mark of a <see cref="RequestStream"/>, which carry clients' requests. All
/// other connections use the protocol of Orleans.
/// </summary>
internal sealed partial class RequestReceiver : IConnectionMiddleware
{
    private readonly RequestPipeline _pipeline;
    private readonly AccessLog _log;
    private readonly ConnectionLog _connections;
    private readonly ILogger _logger;

    private int _open;

    public RequestReceiver(
        NodeSettings settings,
        RequestPipeline pipeline,
        LatticeMeter meter,
        AccessLog log,
        ConnectionLog connections,
        ILogger<RequestReceiver> logger
    )
    {
        (_pipeline, _log, _connections, _logger) = (pipeline, log, connections, logger);

        long scarceBytes = MemoryBudget.Of(settings).ConnectionBytes;
        Memory = new ConnectionMemory(scarceBytes, maxBytes: 4 * scarceBytes);
        meter.CreateObservableGauge(
            "lattice_request_connections",
            () => Open,
            "{connection}",
            "Open client connections that carry requests."
        );
    }

    public ConnectionMemory Memory { get; }

    public int Open => Volatile.Read(ref _open);

    /// <inheritdoc/>
    public async Task OnConnectionAsync(ConnectionContext context, ConnectionDelegate next)
    {
        if (!await ProtocolMark.TakeAsync(context.Transport.Input, RequestStream.Mark).ConfigureAwait(false))
        {
            await next(context).ConfigureAwait(false);
            return;
        }

        void Unread() => _connections.Refused(NodePort.Clients, RefusalReason.Unread, context.RemoteEndPoint);
        using ConnectionMemory.Account memory = Memory.Open(() =>
        {
            _connections.Refused(NodePort.Clients, RefusalReason.Memory, context.RemoteEndPoint);
            context.Abort();
        });
        var conversation = new RequestConversation(context, _pipeline, memory, LogFailed, Unread);
        Interlocked.Increment(ref _open);
        try
        {
            await conversation.RunAsync().ConfigureAwait(false);
        }
        catch (InvalidDataException e)
        {
            _log.Connection(
                AccessReason.Protocol,
                "a connection to the gateway",
                context.RemoteEndPoint,
                $"it sent an invalid request: {e.Message}"
            );
        }
        catch (Exception e)
            when (e
                    is IOException
                        or ConnectionResetException
                        or ConnectionAbortedException
                        or OperationCanceledException
                        or InvalidOperationException
            )
        {
            // The client has disconnected or sent nothing, or this node is stopping and has closed the connection.
            return;
        }
        finally
        {
            Interlocked.Decrement(ref _open);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "A client's request failed unexpectedly. The client receives an unknown outcome and retries"
    )]
    private partial void LogFailed(Exception failure);
}
