using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Lattice.Core.Threading;

/// <summary>A set of sockets for which one thread waits, on Linux. Each is reported once for each arrival of data.</summary>
internal sealed partial class Epoll
{
    /// <summary>Is reported after <see cref="Wake"/>, and names no socket.</summary>
    public const uint WakeId = 0;

    public const int Capacity = 64;

    private const int CloseOnExecution = 0x80000;
    private const int Add = 1;
    private const int Interrupted = 4;
    private const uint Readable = 0x1;
    private const uint Exclusive = 1U << 28;
    private const uint EdgeTriggered = 1U << 31;

    // An epoll_event has the flags and 64 bits of data. Only x64 packs them.
    private static readonly int EventWords = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 3 : 4;
    private static readonly int IdWord = EventWords - 2;

    private readonly SafeFileHandle _set = Own(Create(CloseOnExecution));
    private readonly SafeFileHandle _wake = Own(CreateCounter(initial: 0, CloseOnExecution));
    private readonly uint[] _events = new uint[Capacity * EventWords];

    public Epoll()
    {
        if (!TryAdd(_wake, WakeId))
        {
            throw LastFailure();
        }
    }

    /// <summary>Returns the id of an event of the last wait.</summary>
    public uint this[int index] => _events[(index * EventWords) + IdWord];

    /// <summary>
    /// Data wakes only one of the sets that have a socket: the first one to which it was added, and in which a thread waits. Closing the
    /// socket removes it.
    /// </summary>
    public bool TryAdd(SafeHandle socket, uint id)
    {
        Span<uint> wanted = [Readable | EdgeTriggered | Exclusive, 0, 0, 0];
        wanted[IdWord] = id;
        return Control(_set, Add, socket, wanted) == 0;
    }

    /// <summary>Returns the number of events.</summary>
    public int Wait(bool blocks)
    {
        while (true)
        {
            int count = WaitFor(_set, _events, Capacity, blocks ? Timeout.Infinite : 0);
            if (count >= 0)
            {
                return count;
            }

            if (Marshal.GetLastPInvokeError() != Interrupted)
            {
                throw LastFailure();
            }
        }
    }

    /// <summary>Each write is an event, so the counter is never read.</summary>
    public void Wake() => _ = Write(_wake, 1, sizeof(long));

    private static SafeFileHandle Own(int descriptor) => descriptor < 0 ? throw LastFailure() : new(descriptor, ownsHandle: true);

    private static IOException LastFailure() => new($"The node cannot wait for its sockets: {Marshal.GetLastPInvokeErrorMessage()}.");

    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static partial int Create(int flags);

    [LibraryImport("libc", EntryPoint = "eventfd", SetLastError = true)]
    private static partial int CreateCounter(uint initial, int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int Control(SafeHandle set, int operation, SafeHandle socket, Span<uint> wanted);

    [LibraryImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    private static partial int WaitFor(SafeHandle set, Span<uint> events, int capacity, int timeoutMs);

    [LibraryImport("libc", EntryPoint = "write")]
    private static partial nint Write(SafeHandle counter, in long value, nint bytes);
}
