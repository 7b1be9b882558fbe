using System.Diagnostics;
using HdrHistogram;
using Lattice.Bench.Peers.Lattices;
using Lattice.Bench.Report;
using Lattice.Client;

namespace Lattice.Bench.Load;

/// <summary>Writes to watched keys at a fixed rate, and records when each watcher gets each change.</summary>
internal sealed class WatchLoad(int watchers, int keys, int writesPerSecond, RoundTime time)
{
    private readonly int _unmeasured = (int)(time.WarmUp.TotalSeconds * writesPerSecond);
    private readonly (long Sent, long Acknowledged)[] _writes = new (long, long)[
        (int)((time.WarmUp + time.Measured).TotalSeconds * writesPerSecond)
    ];

    // For each watcher, the arrivals of the writes to its key.
    private long[][] _arrivals = [];

    public async Task RunAsync(string address, int clientCount, CancellationToken cancellation)
    {
        LatticeClient[] clients = await Task.WhenAll(
                Enumerable
                    .Range(0, 1 + clientCount)
                    .Select(_ => LatticeClient.ConnectAsync(LatticeStoreClient.Options(address), cancellation))
            )
            .ConfigureAwait(false);
        try
        {
            WatchToken start = await clients[0].GetWatchTokenAsync(KeyRange.Prefix("bench/"), cancellation).ConfigureAwait(false);
            Task<long[][]> watching = Task.WhenAll(
                Enumerable.Range(0, watchers).Select(i => WatchAsync(clients[1 + (i / keys % clientCount)], i % keys, start, cancellation))
            );
            await Task
                .Factory.StartNew(
                    () => WriteAllAsync(clients[0], cancellation),
                    cancellation,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default
                )
                .Unwrap()
                .ConfigureAwait(false);
            _arrivals = await watching.WaitAsync(TimeSpan.FromMinutes(1), cancellation).ConfigureAwait(false);
        }
        finally
        {
            await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask())).ConfigureAwait(false);
        }
    }

    public Table Report()
    {
        var events = _arrivals
            .SelectMany((own, watcher) => own.Select((at, i) => (Write: (i * keys) + (watcher % keys), At: at)))
            .Where(e => e.Write >= _unmeasured);
        double seconds = Stopwatch.GetElapsedTime(_writes[_unmeasured].Sent, events.Max(e => e.At)).TotalSeconds;
        var table = new Table(1, "from", "per second", "p50 / p99 ms");
        table.Add(Row("a write to its acknowledgement", _writes.Skip(_unmeasured), seconds));
        table.Add(Row("the acknowledgement to a watcher", events.Select(e => (_writes[e.Write].Acknowledged, e.At)), seconds));
        table.Add(Row("a write to a watcher", events.Select(e => (_writes[e.Write].Sent, e.At)), seconds));
        return table;
    }

    private static string[] Row(string name, IEnumerable<(long From, long To)> spans, double seconds)
    {
        var all = new LongHistogram(1, Latencies.LongestMicroseconds, 3);
        foreach ((long from, long to) in spans)
        {
            all.RecordValue((long)Math.Clamp(Stopwatch.GetElapsedTime(from, to).TotalMicroseconds, 1, Latencies.LongestMicroseconds));
        }

        return [name, $"{all.TotalCount / seconds:N0}", Table.Milliseconds(all.GetValueAtPercentile(50), all.GetValueAtPercentile(99))];
    }

    private async Task<long[]> WatchAsync(LatticeClient client, int key, WatchToken start, CancellationToken cancellation)
    {
        long[] arrivals = new long[(_writes.Length - key + keys - 1) / keys];
        await foreach (
            Change change in client
                .WatchAsync(KeyRange.Key(Work.KeyOf(key)), start, cancellation: cancellation)
                .Take(arrivals.Length)
                .ConfigureAwait(false)
        )
        {
            arrivals[BitConverter.ToInt32(change.Record!.Value.Span) / keys] = Stopwatch.GetTimestamp();
        }

        return arrivals.Contains(0) ? throw new InvalidOperationException("A watcher got a change twice.") : arrivals;
    }

    // Sleeps on a thread of its own, because timers are too coarse.
    private Task WriteAllAsync(LatticeClient client, CancellationToken cancellation)
    {
        var pending = new List<Task>();
        long began = Stopwatch.GetTimestamp();
        for (int number = 0; number < _writes.Length && !cancellation.IsCancellationRequested; number++)
        {
            SleepUntil(began, (double)number / writesPerSecond);
            pending.RemoveAll(write => write.IsCompletedSuccessfully);
            pending.Add(WriteAsync(client, number, cancellation));
        }

        return Task.WhenAll(pending);
    }

    private static void SleepUntil(long began, double seconds)
    {
        while (Stopwatch.GetElapsedTime(began).TotalSeconds < seconds)
        {
            Thread.Sleep(1);
        }
    }

    private async Task WriteAsync(LatticeClient client, int number, CancellationToken cancellation)
    {
        byte[] value = new byte[256];
        BitConverter.TryWriteBytes(value, number);
        _writes[number].Sent = Stopwatch.GetTimestamp();
        await client.PutAsync(Work.KeyOf(number % keys), value, cancellation: cancellation).ConfigureAwait(false);
        _writes[number].Acknowledged = Stopwatch.GetTimestamp();
    }
}
