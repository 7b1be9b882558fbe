using System.Diagnostics;

namespace Lattice.Bench.Overload;

/// <param name="Sent">Requests a second that were really sent.</param>
/// <param name="Completed">Requests a second that succeeded while the load lasted.</param>
/// <param name="Rejected">All requests that were rejected as overloaded.</param>
/// <param name="Failed">All requests that failed otherwise.</param>
internal sealed record FloodResult(double Sent, double Completed, long Rejected, long Failed);

/// <summary>One round of requests.</summary>
internal sealed class Flood(Func<Task<Verdict>> send)
{
    private readonly long[] _verdicts = new long[Enum.GetValues<Verdict>().Length];
    private int _open;

    private long Completed => Volatile.Read(ref _verdicts[(int)Verdict.Completed]);

    /// <summary>Returns the requests a second of callers that each wait for their answer.</summary>
    public async Task<double> MeasureCapacityAsync(int callers, TimeSpan time)
    {
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, callers).Select(_ => Task.Run(CallAsync)));
        return Completed / clock.Elapsed.TotalSeconds;

        async Task CallAsync()
        {
            while (clock.Elapsed < time)
            {
                await SendAsync();
            }
        }
    }

    /// <summary>Sends at a fixed rate, whatever becomes of earlier requests, and then waits for the open ones.</summary>
    public async Task<FloodResult> OfferAsync(double perSecond, int maxOpen, TimeSpan time)
    {
        // The answers share the thread pool, and must not slow down the arrivals.
        long sent = await Task.Factory.StartNew(Pace, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        long completed = Completed;
        while (Volatile.Read(ref _open) > 0)
        {
            await Task.Delay(50);
        }

        double seconds = time.TotalSeconds;
        return new FloodResult(sent / seconds, completed / seconds, _verdicts[(int)Verdict.Rejected], _verdicts[(int)Verdict.Failed]);

        long Pace()
        {
            var clock = Stopwatch.StartNew();
            (long arrived, long started) = (0, 0);
            while (clock.Elapsed < time)
            {
                if (arrived >= perSecond * clock.Elapsed.TotalSeconds)
                {
                    Thread.Sleep(1);
                    continue;
                }

                arrived++;
                if (Volatile.Read(ref _open) < maxOpen)
                {
                    started++;
                    _ = SendAsync();
                }
            }

            return started;
        }
    }

    private async Task SendAsync()
    {
        Interlocked.Increment(ref _open);
        Interlocked.Increment(ref _verdicts[(int)await send()]);
        Interlocked.Decrement(ref _open);
    }
}
