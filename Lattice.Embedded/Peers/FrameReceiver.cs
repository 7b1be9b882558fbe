using System.IO.Pipelines;
using Lattice.Embedded.Connections;
using Lattice.Grains.Abstractions.Connections;
using Lattice.Node.Calls;
using Lattice.Node.Peers;
using Microsoft.AspNetCore.Connections;
using Orleans.Runtime.Messaging;

namespace Lattice.Embedded.Peers;

/// <summary>Takes the connections of the peer channel from the silo's port. Earlier middleware has authenticated them.</summary>
internal sealed class FrameReceiver(IPeerListener listener) : IConnectionMiddleware
{
    /// <inheritdoc/>
    public async Task OnConnectionAsync(ConnectionContext context, ConnectionDelegate next)
    {
        PipeReader input = context.Transport.Input;
        bool isGreeted = !await ProtocolMark.TakeAsync(input, NodeProtocol.Mark).ConfigureAwait(false);
        if (isGreeted && !await ProtocolMark.TakeAsync(input, NodeProtocol.GreetedMark).ConfigureAwait(false))
        {
            await next(context).ConfigureAwait(false);
            return;
        }

        SocketTransport.MarkUrgent(context);
        try
        {
            await listener.ServeAsync(context.Transport, isGreeted, context.RemoteEndPoint).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or ConnectionAbortedException)
        {
            // The peer is gone or reconnects. Raft resends lost frames.
        }
    }
}
