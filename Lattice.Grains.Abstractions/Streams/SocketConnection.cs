using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Lattice.Grains.Streams;

/// <summary>
/// Connection over a socket without a transport thread. Callers read and write the socket on their own threads, in large pieces.
/// </summary>
internal sealed class SocketConnection : DefaultConnectionContext, IConnectionSocketFeature
{
    // Writes contain whole frames, most of them in one piece.
    private const int WriterBytes = 64 << 10;

    // Zero-byte reads keep idle connections from holding a buffer.
    private static readonly StreamPipeReaderOptions ReaderOptions = new(
        bufferSize: 64 << 10,
        minimumReadSize: 4 << 10,
        leaveOpen: true,
        useZeroByteReads: true
    );

    private static readonly StreamPipeReaderOptions BlockingReaderOptions = new(
        bufferSize: 64 << 10,
        minimumReadSize: 4 << 10,
        leaveOpen: true
    );

    private readonly CancellationTokenSource _closed = new();
    private readonly Socket _socket;

    /// <summary>Creates a connection over a connected socket and takes ownership of it.</summary>
    /// <param name="socket">The socket.</param>
    /// <param name="blocking">A stream of the socket whose reads block a thread; null: reads are asynchronous.</param>
    public SocketConnection(Socket socket, NetworkStream? blocking = null)
        : base(Guid.NewGuid().ToString("N"))
    {
        _socket = socket;
        (LocalEndPoint, RemoteEndPoint) = (socket.LocalEndPoint, socket.RemoteEndPoint);
        ConnectionClosed = _closed.Token;
        Features.Set<IConnectionSocketFeature>(this);
        NetworkStream stream = blocking ?? new NetworkStream(socket);
        Transport = new Pipes(
            PipeReader.Create(stream, blocking is null ? ReaderOptions : BlockingReaderOptions),
            FlushedWriter.To(stream, WriterBytes)
        );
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

        // Asynchronous, so that callbacks of the token run on another thread.
        _ = _closed.CancelAsync();
    }

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
