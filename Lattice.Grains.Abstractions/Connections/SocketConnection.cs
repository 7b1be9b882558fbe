using System.Net.Sockets;
using Lattice.Protocol.Streams;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Lattice.Grains.Abstractions.Connections;

/// <summary>
/// Connection over a socket without a transport thread. Callers read and write the socket on their own threads, in large pieces.
/// </summary>
internal sealed class SocketConnection : DefaultConnectionContext, IConnectionSocketFeature
{
    private readonly CancellationTokenSource _closed = new();
    private readonly Socket _socket;
    private readonly NetworkStream _stream;

    /// <summary>Creates a connection over a connected socket and takes ownership of it.</summary>
    /// <param name="socket">The socket.</param>
    /// <param name="stream">Reads and writes it; null: one of .NET.</param>
    public SocketConnection(Socket socket, NetworkStream? stream = null)
        : base(Guid.NewGuid().ToString("N"))
    {
        (_socket, _stream) = (socket, stream ?? new NetworkStream(socket));
        (LocalEndPoint, RemoteEndPoint) = (socket.LocalEndPoint, socket.RemoteEndPoint);
        ConnectionClosed = _closed.Token;
        Features.Set<IConnectionSocketFeature>(this);
        Features.Set(_stream);
        Transport = DuplexPipe.Of(_stream, useZeroByteReads: true);
    }

    /// <inheritdoc/>
    Socket IConnectionSocketFeature.Socket => _socket;

    /// <inheritdoc/>
    public override void Abort(ConnectionAbortedException abortReason) => Close();

    /// <inheritdoc/>
    public override ValueTask DisposeAsync()
    {
        Close();
        return base.DisposeAsync();
    }

    private void Close()
    {
        _socket.Dispose();
        _stream.Dispose();

        // Asynchronous, so that callbacks of the token run on another thread.
        _ = _closed.CancelAsync();
    }
}
