using System.Runtime.InteropServices;

namespace Lattice.Cli;

/// <summary>
/// Configures glibc to keep memory that native code frees. Under load, RocksDB constantly allocates and frees memtables of tens
/// of megabytes. If their memory were returned to the system, each new memtable would cause page faults.
/// </summary>
internal static partial class MallocOptions
{
    // Options and limits of mallopt(3). Setting the trim threshold fixes the mmap threshold at 128 KiB, so it must be set too:
    // larger blocks would always be returned to the system. The arenas of other threads have heaps of 64 MiB. An empty heap is
    // returned unless less than the top pad would stay free, which two heaps never exceed.
    private const int TrimThreshold = -1;
    private const int MapThreshold = -3;
    private const int TopPad = -2;
    private const int LargestMapThreshold = 32 << 20;
    private const int MaxKept = 256 << 20;
    private const int TwoHeaps = 128 << 20;

    /// <summary>Applies the options to the whole process.</summary>
    public static void Apply()
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }

        try
        {
            _ = SetOption(TrimThreshold, MaxKept);
            _ = SetOption(MapThreshold, LargestMapThreshold);
            _ = SetOption(TopPad, TwoHeaps);
        }
        catch (EntryPointNotFoundException)
        {
            // The C library is not glibc. Its defaults apply.
            return;
        }
    }

    /// <summary>Returns the memory that was kept to the system.</summary>
    public static void Trim()
    {
        try
        {
            _ = ReleaseFreeMemory(keptBytes: 0);
        }
        catch (EntryPointNotFoundException)
        {
            // The C library is not glibc.
            return;
        }
    }

    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    private static partial int ReleaseFreeMemory(nuint keptBytes);

    [LibraryImport("libc", EntryPoint = "mallopt")]
    private static partial int SetOption(int option, int value);
}
