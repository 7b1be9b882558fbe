using System.Runtime.InteropServices;

namespace Lattice.Embedded.Connections;

/// <summary>Open-file limit of the process (<c>RLIMIT_NOFILE</c>).</summary>
internal static partial class OpenFileLimit
{
    private const int NumberOnLinux = 7;

    private static readonly Lazy<int> Raised = new(Raise);

    /// <summary>The limit. The first access raises the soft limit to the hard limit, which needs no privileges.</summary>
    public static int Value => Raised.Value;

    /// <summary>Returns the number of open files.</summary>
    public static int CountOpen() => OperatingSystem.IsLinux() ? Directory.GetFileSystemEntries("/proc/self/fd").Length : 0;

    private static int Raise()
    {
        // Windows has no such limit. On macOS, .NET raises the limit itself, and the hard limit is not a usable number.
        if (!OperatingSystem.IsLinux() || GetLimit(NumberOnLinux, out Limit limit) != 0)
        {
            return int.MaxValue;
        }

        if (limit.Soft < limit.Hard && SetLimit(NumberOnLinux, limit with { Soft = limit.Hard }) == 0)
        {
            limit = limit with { Soft = limit.Hard };
        }

        return (int)Math.Min(limit.Soft, int.MaxValue);
    }

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, out Limit limit);

    [LibraryImport("libc", EntryPoint = "setrlimit")]
    private static partial int SetLimit(int resource, in Limit limit);

    [StructLayout(LayoutKind.Sequential)]
    private record struct Limit(nuint Soft, nuint Hard);
}
