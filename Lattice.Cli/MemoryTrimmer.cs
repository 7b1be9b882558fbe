using System.Diagnostics;
using System.Globalization;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Lattice.Cli;

/// <summary>
/// Returns unused memory to the system when the process nears <c>memory_mb</c>. The garbage collector and the C library do not know that
/// budget, and keep hundreds of megabytes for later. A hard limit for them would end the node instead. Works only on Linux.
/// </summary>
internal sealed class MemoryTrimmer : IDisposable
{
    // A node needs half of this without any load, so it would collect all the time.
    private const long SmallestBudget = 512 << 20;

    // A collection stops all threads for a time that grows with the heap. It has to stay far below an election timeout.
    private const long LargestCompactedHeap = 512 << 20;

    // The process then spends at most a tenth of its time on this.
    private const int PauseFactor = 9;

    private static readonly TimeSpan ShortPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LongPause = TimeSpan.FromMilliseconds(500);

    private readonly long _budget;
    private readonly ManualResetEventSlim _stop = new(initialState: false, spinCount: 0);
    private readonly Thread _thread;

    private MemoryTrimmer(long budget)
    {
        _budget = Math.Max(budget, SmallestBudget);
        _thread = new Thread(Run) { Name = "lattice-memory", IsBackground = true };
    }

    /// <summary>Returns null on other systems than Linux.</summary>
    public static MemoryTrimmer? Start(long budget)
    {
        MemoryTrimmer? trimmer = OperatingSystem.IsLinux() ? new MemoryTrimmer(budget) : null;
        trimmer?._thread.Start();
        return trimmer;
    }

    public void Dispose()
    {
        _stop.Set();
        _thread.Join();
        _stop.Dispose();
    }

    /// <summary>Resident memory that is not part of a file; 0 while that cannot be read.</summary>
    private static long AnonymousBytes()
    {
        try
        {
            // The second and third field are the resident pages, and those of them that belong to files.
            using SafeFileHandle file = File.OpenHandle("/proc/self/statm");
            Span<byte> line = stackalloc byte[256];
            string[] pages = Encoding.ASCII.GetString(line[..RandomAccess.Read(file, line, 0)]).Split(' ');
            return (long.Parse(pages[1], CultureInfo.InvariantCulture) - long.Parse(pages[2], CultureInfo.InvariantCulture))
                * Environment.SystemPageSize;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The process may be short of file descriptors, or have no /proc.
            return 0;
        }
    }

    /// <summary>The part of .NET's heap that a collection may have to copy. The heads of the records are pinned.</summary>
    private static long MovableBytes() =>
        GC.GetTotalMemory(forceFullCollection: false) - GC.GetGCMemoryInfo().GenerationInfo[^1].SizeAfterBytes;

    /// <param name="isUrgent">Whether the process may be stopped for it.</param>
    private static void Trim(bool isUrgent)
    {
        if (isUrgent && MovableBytes() <= LargestCompactedHeap)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        }
        else
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
        }

        MallocOptions.Trim();
    }

    private void Run()
    {
        // The rest is for what a load allocates until the next look.
        long usualThreshold = _budget * 3 / 4;
        long threshold = usualThreshold;

        // With the smallest budget and full caches, a node uses up to nine tenths between two trims.
        long urgentThreshold = _budget * 19 / 20;
        for (TimeSpan pause = LongPause; !_stop.Wait(pause); )
        {
            long used = AnonymousBytes();
            pause = used > _budget / 2 ? ShortPause : LongPause;
            if (used > threshold)
            {
                long began = Stopwatch.GetTimestamp();
                Trim(isUrgent: used > urgentThreshold);
                pause = PauseFactor * Stopwatch.GetElapsedTime(began);

                // What remains is in use. Another attempt is only worth it after the process has grown.
                threshold = Math.Max(usualThreshold, AnonymousBytes() + (_budget / 16));
            }
            else if (used < _budget / 2)
            {
                threshold = usualThreshold;
            }
        }
    }
}
