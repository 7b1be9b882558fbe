using System.Diagnostics;
using HdrHistogram;
using Lattice.Bench.Peers;

namespace Lattice.Bench.Load;

/// <summary>A closed loop: a fixed number of clients, each of which sends its next request when it gets a reply.</summary>
internal static class ClosedLoop
{
    /// <summary>Runs one process's share of a round.</summary>
    public static async Task<Latencies> RunAsync(
        IStoreClient store,
        Work work,
        RoundTime time,
        int firstClient,
        CancellationToken cancellation
    )
    {
        var histogram = new LongConcurrentHistogram(1, Latencies.LongestMicroseconds, 3);
        long errors = 0;
        long measureFrom = Stopwatch.GetTimestamp() + (long)(time.WarmUp.TotalSeconds * Stopwatch.Frequency);
        long until = measureFrom + (long)(time.Measured.TotalSeconds * Stopwatch.Frequency);
        byte[] value = new byte[work.ValueSize];
        new Random(1).NextBytes(value);
        await Task.WhenAll(Enumerable.Range(firstClient, work.Clients).Select(client => Task.Run(() => CallAsync(client), cancellation)))
            .ConfigureAwait(false);
        return Latencies.Of(histogram, errors);

        async Task CallAsync(int client)
        {
            // Other keys in each round, or the caches would have them from the last one.
            var random = new Random(HashCode.Combine(client, until));
            while (Stopwatch.GetTimestamp() < until && !cancellation.IsCancellationRequested)
            {
                byte[] key = Work.KeyOf(random.Next(work.Keys));
                long began = Stopwatch.GetTimestamp();
                bool failed = false;
                try
                {
                    await (
                        random.NextDouble() < work.ReadRatio
                            ? store.ReadAsync(key, cancellation)
                            : store.WriteAsync(key, value, cancellation)
                    ).ConfigureAwait(false);
                }
                catch (Exception) when (!cancellation.IsCancellationRequested)
                {
                    // Errors are counted and shown with the round.
                    failed = true;
                }

                long ended = Stopwatch.GetTimestamp();

                // Counts calls by their end: if calls take about as long as the round, few would lie completely within it.
                if (ended >= measureFrom && ended <= until)
                {
                    if (failed)
                    {
                        Interlocked.Increment(ref errors);
                    }
                    else
                    {
                        histogram.RecordValue(
                            Math.Clamp((long)Stopwatch.GetElapsedTime(began, ended).TotalMicroseconds, 1, Latencies.LongestMicroseconds)
                        );
                    }
                }
            }
        }
    }
}
