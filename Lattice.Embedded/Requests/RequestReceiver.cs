using System.IO.Pipelines;
using Lattice.Core.Telemetry;
using Lattice.Embedded.Connections;
using Lattice.Embedded.Security;
using Lattice.Grains.Abstractions.Connections;
using Lattice.Node.Admission;
using Lattice.Protocol.Streams;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Orleans.Runtime.Messaging;
using RefusalReason = Lattice.Embedded.Connections.RefusalReason;

namespace Lattice.Embedded.Requests;

/// <summary>
/// Serves the gateway connections that begin with the mark of a <see cref="RequestStream"/>, which carry clients' requests. All
/// other connections use the protocol of Orleans.
/// </summary>
internal sealed partial class RequestReceiver : IConnectionMiddleware
{
    private const string What = "a connection to the gateway";

    private readonly IClientListener _listener;
    private readonly AccessLog _log;
    private readonly ConnectionLog _connections;
    private readonly ILogger _logger;

    private int _open;

    public RequestReceiver(
        IClientListener listener,
        LatticeMeter meter,
        AccessLog log,
        ConnectionLog connections,
        ILogger<RequestReceiver> logger
    )
    {
        (_listener, _log, _connections, _logger) = (listener, log, connections, logger);

        meter.CreateObservableGauge(
            "lattice_request_connections",
            () => Open,
            "{connection}",
            "Open client connections that carry requests."
        );
    }

    public int Open => Volatile.Read(ref _open);

    /// <inheritdoc/>
    public async Task OnConnectionAsync(ConnectionContext context, ConnectionDelegate next)
    {
        if (!await ProtocolMark.TakeAsync(context.Transport.Input, RequestStream.Mark).ConfigureAwait(false))
        {
            // Orleans' protocol has no way to explain a rejection.
            if (context.Features.Get<Stranger>()?.Reject(What) is null)
            {
                await next(context).ConfigureAwait(false);
            }

            return;
        }

        SocketTransport.MarkUrgent(context);
        Interlocked.Increment(ref _open);
        try
        {
            await _listener.ServeAsync(new Connection(context, this)).ConfigureAwait(false);
        }
        catch (InvalidDataException e)
        {
            _log.Connection(AccessReason.Protocol, What, context.RemoteEndPoint, $"it sent an invalid request: {e.Message}");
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

    private sealed class Connection(ConnectionContext context, RequestReceiver receiver) : IClientConnection
    {
        public IDuplexPipe Transport => context.Transport;

        public CancellationToken Closed => context.ConnectionClosed;

        public ClientIdentity Identify(string? token) =>
            CertificateName.Identify(token, context.Features, context.RemoteEndPoint) with
            {
                Refusal = context.Features.Get<Stranger>()?.Reject(What),
            };

        public bool TryClaim(string owner) => context.Features.Get<ConnectionShare>()?.TryClaim(owner) != false;

        public void CloseAsUnread() => Close(RefusalReason.Unread);

        public void CloseForMemory() => Close(RefusalReason.Memory);

        public void ReportFailure(Exception failure) => receiver.LogFailed(failure);

        private void Close(RefusalReason reason)
        {
            receiver._connections.Refused(NodePort.Clients, reason, context.RemoteEndPoint);
            context.Abort();
        }
    }
}
