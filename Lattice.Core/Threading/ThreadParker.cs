using System.Runtime.InteropServices;

namespace Lattice.Core.Threading;

/// <summary>Lets one thread sleep until another one wakes it. A wake-up before the sleep is remembered, so that none is lost.</summary>
/// <remarks>
/// On Linux the thread waits on a <c>futex</c>. .NET's own primitives signal while they hold a lock that the woken thread needs. On
/// a busy machine the thread wakes, finds the lock taken and sleeps again, up to three times per wake-up.
/// </remarks>
/// <param name="sockets">Are read by the thread while it sleeps without a time limit.</param>
internal sealed partial class ThreadParker(SocketPoller? sockets = null)
{
    private const int Asleep = -1;
    private const int Awake = 0;
    private const int Woken = 1;

    private const int FutexWait = 128;
    private const int FutexWake = 129;

    private static readonly TimeSpan Longest = TimeSpan.FromDays(1);

    /// <summary>Number of the <c>futex</c> system call; 0: unknown on this platform.</summary>
    private static readonly int Call = !OperatingSystem.IsLinux()
        ? 0
        : RuntimeInformation.ProcessArchitecture switch
        {
            Architecture.X64 => 202,
            Architecture.Arm64 => 98,
            _ => 0,
        };

    // Pinned, because the kernel identifies the word by its address.
    private readonly int[] _state = GC.AllocateArray<int>(1, pinned: true);
    private readonly AutoResetEvent? _substitute = Call == 0 ? new AutoResetEvent(initialState: false) : null;
    private volatile Epoll? _polled;

    /// <summary>Sleeps until <see cref="Wake"/> is called or the time is over; may return early. Only one thread may call it.</summary>
    public void Sleep(TimeSpan time)
    {
        Epoll? polled = _polled = time == Timeout.InfiniteTimeSpan ? sockets?.OfReplicas : null;
        int events = 0;
        if (Interlocked.Decrement(ref _state[0]) == Asleep)
        {
            if (polled is not null)
            {
                events = polled.Wait(blocks: true);
            }
            else if (_substitute is not null)
            {
                _substitute.WaitOne(time);
            }
            else
            {
                TimeSpan limit = time == Timeout.InfiniteTimeSpan || time > Longest ? Longest : time;
                _ = Futex(
                    Call,
                    ref _state[0],
                    FutexWait,
                    Asleep,
                    new Timespec(limit.Ticks / TimeSpan.TicksPerSecond, limit.Ticks % TimeSpan.TicksPerSecond * TimeSpan.NanosecondsPerTick)
                );
            }
        }

        Interlocked.Exchange(ref _state[0], Awake);
        if (polled is not null)
        {
            sockets!.Serve(polled, events);
        }
    }

    /// <summary>Wakes the thread, or skips its next sleep. Thread-safe; makes a system call only if the thread sleeps.</summary>
    public void Wake()
    {
        if (!WakeBatch.TryAdd(this) && Interlocked.Exchange(ref _state[0], Woken) == Asleep)
        {
            if (_polled is { } polled)
            {
                polled.Wake();
            }
            else if (_substitute is not null)
            {
                _substitute.Set();
            }
            else
            {
                _ = Futex(Call, ref _state[0], FutexWake, 1, default);
            }
        }
    }

    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial nint Futex(long call, ref int word, long operation, long value, in Timespec limit);

    private readonly record struct Timespec(long Seconds, long Nanoseconds);
}
