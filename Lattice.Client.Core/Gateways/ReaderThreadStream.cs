using System.Net.Sockets;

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

    private int ReadBlocking(Memory<byte> buffer) => Read(buffer.Span);

    private void ReadFirst(Memory<byte> buffer, TaskCompletionSource<int> done)
    {
        _ofThread = this;
        try
        {
            done.SetResult(ReadBlocking(buffer));
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            done.SetException(e);
        }
    }
}
