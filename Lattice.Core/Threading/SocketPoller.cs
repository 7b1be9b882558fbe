using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Lattice.Core.Threading;

/// <summary>
/// Lets the thread of a node's first data group read its sockets while it has nothing else to do, so that a small message is handled by the
/// thread that it wakes. While that one is busy or hangs, Linux wakes a thread of this class instead. Other systems use .NET's own reads.
/// </summary>
public sealed class SocketPoller : IDisposable
{
    // A thread reads so many sockets after one wait, and so much of each. The thread pool takes the rest, on all processors.
    private const int SocketsPerWait = 4;
    private const int BytesPerSocket = 32 << 10;

    [ThreadStatic]
    private static int? _bytesLeft;

    // Completes only after the reader has returned. If it ran on the pool before that, its callers could continue on this thread.
    [ThreadStatic]
    private static TaskCompletionSource? _leaving;

    private readonly ConcurrentDictionary<uint, PolledSocket> _sockets = new();
    private readonly Epoll? _whileBusy;
    private uint _lastId;
    private volatile bool _isDisposed;

    public SocketPoller()
    {
        if (OperatingSystem.IsLinux() && Environment.Is64BitProcess)
        {
            (OfReplicas, _whileBusy) = (new Epoll(), new Epoll());
            new Thread(ServeWhileBusy) { Name = "lattice-sockets", IsBackground = true }.UnsafeStart();
        }
    }

    /// <summary>Whether the caller continues a read on one of the two threads. It must not block there.</summary>
    public static bool IsServing => _bytesLeft is not null;

    internal static bool HasUsedShare => _bytesLeft <= 0;

    /// <summary>The set in which the thread of the replicas sleeps; null on other systems.</summary>
    internal Epoll? OfReplicas { get; }

    /// <summary>Continues on the thread pool, if a read has led here. Call it before code that may block or take long.</summary>
    public static ConfiguredTaskAwaitable LeaveAsync()
    {
        if (!IsServing)
        {
            return Task.CompletedTask.ConfigureAwait(false);
        }

        _leaving ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
        return _leaving.Task.ConfigureAwait(false);
    }

    /// <summary>Returns the stream of a socket that has not been read yet. Dispose of it together with the socket.</summary>
    public NetworkStream Open(Socket socket)
    {
        if (OfReplicas is null)
        {
            return new NetworkStream(socket);
        }

        uint id = NextId();
        var stream = new PolledSocket(socket, closed: () => _sockets.TryRemove(id, out _));
        _sockets[id] = stream;
        if (OfReplicas.TryAdd(socket.SafeHandle, id) && _whileBusy!.TryAdd(socket.SafeHandle, id))
        {
            return stream;
        }

        stream.Dispose();
        throw new IOException("The system watches no further socket.");
    }

    public void Dispose()
    {
        _isDisposed = true;
        _whileBusy?.Wake();
    }

    internal static void NoteRead(int bytes) => _bytesLeft -= bytes;

    /// <summary>Continues the reads of the sockets that a wait has reported.</summary>
    internal void Serve(Epoll set, int events)
    {
        for (int served = 0; events > 0; events = events == Epoll.Capacity ? set.Wait(blocks: false) : 0)
        {
            for (int i = 0; i < events; i++)
            {
                if (_sockets.TryGetValue(set[i], out PolledSocket? socket))
                {
                    _bytesLeft = BytesPerSocket;
                    socket.Signal(continuesHere: socket.IsUrgent && served++ < SocketsPerWait);
                    _leaving?.SetResult();
                    (_bytesLeft, _leaving) = (null, null);
                }
            }
        }
    }

    private uint NextId()
    {
        uint id;
        do
        {
            id = Interlocked.Increment(ref _lastId);
        } while (id == Epoll.WakeId || _sockets.ContainsKey(id));

        return id;
    }

    private void ServeWhileBusy()
    {
        while (!_isDisposed)
        {
            Serve(_whileBusy!, _whileBusy!.Wait(blocks: true));
        }
    }
}
