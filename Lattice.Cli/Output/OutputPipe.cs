using System.Runtime.InteropServices;

namespace Lattice.Cli.Output;

/// <summary>.NET ignores failed writes to a closed pipe. So a command without an end has to ask whether its reader has exited.</summary>
internal static partial class OutputPipe
{
    public static bool IsClosed()
    {
        // struct pollfd for descriptor 1. Without requested events, poll reports only errors and hang-ups.
        Span<int> descriptor = [1, 0];
        return OperatingSystem.IsLinux() && Poll(descriptor, 1, 0) > 0;
    }

    [LibraryImport("libc", EntryPoint = "poll")]
    private static partial int Poll(Span<int> descriptors, nuint count, int timeoutMs);
}
