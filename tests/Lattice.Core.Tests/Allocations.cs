namespace Lattice.Core.Tests;

internal static class Allocations
{
    /// <summary>
    /// Bytes that each call of an action allocates. Takes the least of several calls, because the runtime adds to single ones: it
    /// recompiles a hot loop on its thread, and a garbage collection counts the rest of the thread's allocation buffer.
    /// </summary>
    public static long Of(Action action) =>
        Enumerable
            .Range(0, 10)
            .Min(_ =>
            {
                long before = GC.GetAllocatedBytesForCurrentThread();
                action();
                return GC.GetAllocatedBytesForCurrentThread() - before;
            });
}
