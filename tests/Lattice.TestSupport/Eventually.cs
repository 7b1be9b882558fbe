using System.Diagnostics;
using Lattice.Client;

namespace Lattice.TestSupport;

/// <summary>Waits until a condition holds. A timeout reports the last observed value.</summary>
public static class Eventually
{
    // The processes under test need the processor.
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan AsyncPause = TimeSpan.FromMilliseconds(20);

    public static T Holds<T>(Func<T> read, Func<T, bool> condition, TimeSpan timeout, Func<string>? explain = null, TimeSpan? pause = null)
    {
        long began = Stopwatch.GetTimestamp();
        for (; ; )
        {
            T seen = read();
            if (condition(seen))
            {
                return seen;
            }

            FailAfter(began, timeout, seen, explain);
            Thread.Sleep(pause ?? PauseAfter(Stopwatch.GetElapsedTime(began)));
        }
    }

    public static async Task<T> HoldsAsync<T>(Func<Task<T>> read, Func<T, bool> condition, TimeSpan timeout, string what)
    {
        long began = Stopwatch.GetTimestamp();
        for (; ; )
        {
            object? seen;
            try
            {
                T value = await read();
                if (condition(value))
                {
                    return value;
                }

                seen = value;
            }
            catch (LatticeUnavailableException e)
            {
                // A busy machine may not answer in time.
                seen = e.Message;
            }

            FailAfter(began, timeout, seen, () => $"Expected: {what}.");
            await Task.Delay(AsyncPause);
        }
    }

    public static Task HoldsAsync(Func<bool> condition, TimeSpan timeout, string what) =>
        HoldsAsync(() => Task.FromResult(condition()), value => value, timeout, what);

    /// <summary>A long wait polls less often, and so lasts at most a tenth longer than it has to.</summary>
    private static TimeSpan PauseAfter(TimeSpan waited) =>
        TimeSpan.FromTicks(Math.Clamp(waited.Ticks / 10, ShortestPause.Ticks, LongestPause.Ticks));

    private static void FailAfter(long began, TimeSpan timeout, object? seen, Func<string>? explain)
    {
        if (Stopwatch.GetElapsedTime(began) > timeout)
        {
            string text = seen is Array items ? string.Join(", ", items.Cast<object>()) : $"{seen}";
            throw new TimeoutException($"Not within {timeout.TotalSeconds:0.#} s. Last seen:\n{text}\n{explain?.Invoke()}");
        }
    }
}
