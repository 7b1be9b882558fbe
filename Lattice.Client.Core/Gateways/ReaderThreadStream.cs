using System.Net;
using System.Net.Sockets;
using Lattice.Protocol.Threading;

namespace Lattice.Client.Core.Gateways;

/// <summary>
/// A socket that is read by a thread of its own. .NET completes asynchronous reads on the thread pool, where replies would wait behind
/// the application's blocked threads. The first read starts the thread. Its reader continues there, so further reads simply block.
/// Closing the socket ends them.
/// </summary>
internal sealed class ReaderThreadStream(Socket socket) : NetworkStream(socket)
{
    [ThreadStatic]
    private static ReaderThreadStream? _ofThread;

    /// <inheritdoc/>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_ofThread == this)
        {
            return new ValueTask<int>(ReadBlocking(buffer));
        }

        var done = new TaskCompletionSource<int>();
        new Thread(() => ReadFirst(buffer, done)) { Name = "lattice-replies", IsBackground = true }.UnsafeStart();
        return new ValueTask<int>(done.Task);
    }

    /// <summary>Connects on a thread of its own. After an asynchronous connect, each reply would wake a thread of .NET too.</summary>
    public static Task ConnectAsync(Socket socket, EndPoint node)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        new Thread(Connect) { Name = "lattice-connect", IsBackground = true }.UnsafeStart();
        TaskWaits.Observe(done.Task);
        return done.Task;

        void Connect()
        {
            try
            {
                socket.Connect(node);
                done.SetResult();
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                done.SetException(e);
            }
        }
    }

    /// <summary>On Unix, the writes have made the socket non-blocking, so a read would spin, and wait for another thread.</summary>
    private int ReadBlocking(Memory<byte> buffer)
    {
        if (!OperatingSystem.IsWindows())
        {
            Socket.Poll(Timeout.InfiniteTimeSpan, SelectMode.SelectRead);
        }

        return Read(buffer.Span);
    }

    private void ReadFirst(Memory<byte> buffer, TaskCompletionSource<int> done)
    {
        _ofThread = this;
        try
        {
            done.SetResult(ReadBlocking(buffer));
        }
        catch (Exception e) when (e is IOException or SocketException or ObjectDisposedException)
        {
            done.SetException(e);
        }
    }
}
