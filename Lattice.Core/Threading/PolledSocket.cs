using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Threading.Tasks.Sources;

namespace Lattice.Core.Threading;

/// <summary>A socket whose reads wait in a <see cref="SocketPoller"/>. .NET's own thread for sockets never learns of them.</summary>
public sealed partial class PolledSocket : NetworkStream, IValueTaskSource
{
    private const int Reading = 0;
    private const int Signalled = 1;
    private const int Waiting = 2;

    private const int Peek = 0x2;
    private const int DoNotWait = 0x40;
    private const int WouldBlock = 11;

    private readonly SafeSocketHandle _handle;
    private readonly Action _closed;
    private ManualResetValueTaskSourceCore<bool> _signal;
    private int _state;
    private volatile bool _isClosed;

    internal PolledSocket(Socket socket, Action closed)
        : base(socket) => (_handle, _closed) = (socket.SafeHandle, closed);

    /// <summary>Whether its reader may continue on the thread that the data has woken. Otherwise it does so on the thread pool.</summary>
    public bool IsUrgent { get; set; }

    /// <inheritdoc/>
    /// <remarks>With an empty buffer, it only waits for data.</remarks>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            Interlocked.Exchange(ref _state, Reading);
            cancellationToken.ThrowIfCancellationRequested();
            (int received, int error) = Receive(buffer.Span);
            if (error != WouldBlock)
            {
                if (received <= 0 || SocketPoller.HasUsedShare)
                {
                    await SocketPoller.LeaveAsync();
                }

                SocketPoller.NoteRead(received);
                return received < 0 ? throw Failure(error) : Math.Min(received, buffer.Length);
            }

            _signal.Reset();
            if (Interlocked.CompareExchange(ref _state, Waiting, Reading) == Reading)
            {
                using (cancellationToken.UnsafeRegister(static self => ((PolledSocket)self!).Signal(continuesHere: false), this))
                {
                    await new ValueTask(this, _signal.Version).ConfigureAwait(false);
                }

                if (buffer.IsEmpty && SocketPoller.IsServing)
                {
                    return 0;
                }
            }
        }
    }

    /// <inheritdoc/>
    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    void IValueTaskSource.GetResult(short token) => _signal.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _signal.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _signal.OnCompleted(continuation, state, token, flags);

    /// <summary>Lets a read try again. Thread-safe.</summary>
    internal void Signal(bool continuesHere)
    {
        if (Interlocked.Exchange(ref _state, Signalled) == Waiting)
        {
            _signal.RunContinuationsAsynchronously = !continuesHere;
            _signal.SetResult(true);
        }
    }

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _isClosed = true;
            _closed();
            Signal(continuesHere: false);
        }

        base.Dispose(disposing);
    }

    private static IOException Failure(int error) => new($"The connection has ended: {Marshal.GetPInvokeErrorMessage(error)}.");

    private (int Received, int Error) Receive(Span<byte> buffer)
    {
        const int Aborted = 103;
        try
        {
            nint received =
                _isClosed ? -1
                : buffer.IsEmpty ? Receive(_handle, stackalloc byte[1], 1, DoNotWait | Peek)
                : Receive(_handle, buffer, buffer.Length, DoNotWait);
            return received >= 0 ? ((int)received, 0) : (-1, _isClosed ? Aborted : Marshal.GetLastPInvokeError());
        }
        catch (ObjectDisposedException)
        {
            return (-1, Aborted);
        }
    }

    [LibraryImport("libc", EntryPoint = "recv", SetLastError = true)]
    private static partial nint Receive(SafeHandle socket, Span<byte> buffer, nint bytes, int flags);
}
