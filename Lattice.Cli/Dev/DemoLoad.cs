using System.Diagnostics;
using System.Text;
using Lattice.Client;
using Lattice.Grains.Requests;

namespace Lattice.Cli.Dev;

/// <summary>Concurrent writers that retry through the loss of a leader, and measure the longest delay.</summary>
internal sealed class DemoLoad(LatticeClient client, int records, int writers)
{
    public const string Prefix = "demo/";

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(20);

    private int _next = -1;
    private int _acknowledged;
    private long _lossAt = long.MaxValue;
    private long _longestWait;

    public int Acknowledged => Volatile.Read(ref _acknowledged);

    /// <summary>The longest delay of a write after the leader was lost.</summary>
    public TimeSpan LongestWait => Stopwatch.GetElapsedTime(0, Volatile.Read(ref _longestWait));

    public static byte[] Key(int i) => Encoding.UTF8.GetBytes($"{Prefix}{i:0000}");

    public static byte[] Value(int i) => Encoding.UTF8.GetBytes($"record {i} {new string('x', 200)}");

    /// <summary>Records the time when the leader is lost.</summary>
    public void MarkLoss() => Volatile.Write(ref _lossAt, Stopwatch.GetTimestamp());

    /// <summary>Writes all records.</summary>
    public Task RunAsync(CancellationToken cancellation) =>
        Task.WhenAll(Enumerable.Range(0, writers).Select(_ => Task.Run(() => WriteAsync(cancellation), cancellation)));

    /// <summary>Reads all records, and counts those that are missing or differ.</summary>
    public async Task<int> CountMissingAsync(CancellationToken cancellation)
    {
        int missing = 0;
        await Parallel.ForEachAsync(
            Enumerable.Range(0, records),
            new ParallelOptions { MaxDegreeOfParallelism = writers, CancellationToken = cancellation },
            async (i, token) =>
            {
                LatticeRecord? record = await client.GetAsync(Key(i), cancellation: token);
                if (record is null || !record.Value.Span.SequenceEqual(Value(i)))
                {
                    Interlocked.Increment(ref missing);
                }
            }
        );
        return missing;
    }

    private async Task WriteAsync(CancellationToken cancellation)
    {
        for (int i = Interlocked.Increment(ref _next); i < records; i = Interlocked.Increment(ref _next))
        {
            long started = Stopwatch.GetTimestamp();
            while (!await TryAsync(i, cancellation))
            {
                await Task.Delay(RetryPause, cancellation);
            }

            Interlocked.Increment(ref _acknowledged);
            Note(started);
        }
    }

    private async Task<bool> TryAsync(int i, CancellationToken cancellation)
    {
        try
        {
            await client.PutAsync(Key(i), Value(i), cancellation: cancellation);
            return true;
        }
        catch (LatticeException)
        {
            // A retry with the same value is idempotent. The demo bounds the total time.
            return false;
        }
    }

    private void Note(long started)
    {
        long now = Stopwatch.GetTimestamp();
        long loss = Volatile.Read(ref _lossAt);
        if (now <= loss)
        {
            return;
        }

        long waited = now - Math.Max(started, loss);
        long longest = Volatile.Read(ref _longestWait);
        while (waited > longest)
        {
            long seen = Interlocked.CompareExchange(ref _longestWait, waited, longest);
            if (seen == longest)
            {
                break;
            }

            longest = seen;
        }
    }
}
