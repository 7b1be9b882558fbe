using System.Diagnostics;

namespace Lattice.EndToEnd.Tests.Harness;

/// <summary>Waits for a condition; a timeout reports the last observed value.</summary>
internal static class Eventually
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);

    public static T Holds<T>(Func<T> look, Func<T, bool> condition, TimeSpan within, Func<string>? explain = null, TimeSpan? pause = null)
    {
        long began = Stopwatch.GetTimestamp();
        for (; ; )
        {
            T seen = look();
            if (condition(seen))
            {
                return seen;
            }

            if (Stopwatch.GetElapsedTime(began) > within)
            {
                throw new TimeoutException($"Did not come within {within.TotalSeconds:0} s. Last seen:\n{seen}\n{explain?.Invoke()}");
            }

            // The processes under test need the processor.
            Thread.Sleep(pause ?? Pause);
        }
    }
}
