using System.IO.Pipelines;
using System.Net.Sockets;
using Lattice.Protocol.Streams;

namespace Lattice.Node.Peers;

/// <summary>A connection that sends frames to a peer in order. Not thread-safe.</summary>
public sealed class FrameConnection(Socket socket, PipeWriter output)
{
    private volatile bool _isOpen = true;

    internal bool IsOpen => _isOpen;

    /// <inheritdoc cref="IPeerRoute.SendAsync"/>
    /// <exception cref="IOException">The connection is closed. Whether the frame arrived is unknown.</exception>
    internal async ValueTask SendAsync(ReadOnlyMemory<byte> frame)
    {
        try
        {
            FrameStream.Write(output, frame.Span);
            FlushResult flushed = await output.FlushAsync().ConfigureAwait(false);
            if (flushed.IsCompleted || flushed.IsCanceled)
            {
                throw new IOException("The connection has ended.");
            }
        }
        catch
        {
            Abort();
            throw;
        }
    }

    /// <summary>Closes the connection and drops pending frames.</summary>
    public void Abort()
    {
        _isOpen = false;
        socket.Dispose();
    }
}
