using System.Text;
using Lattice.Bench.Peers;

namespace Lattice.Bench.Load;

/// <summary>Draws the requests of one round. Every value is new and does not compress.</summary>
internal sealed class Requests(IStoreClient store, Work work)
{
    private const int LongestScan = 100;
    private const int FillersAtOnce = 1024;

    private readonly Zipfian? _ranks = work.Choice == KeyChoice.Uniform ? null : new Zipfian(work.Keys);

    // No other round or process inserts the same keys.
    private readonly long _round = Random.Shared.NextInt64(1L << 62);
    private long _inserted;

    /// <summary>Writes all keys of the workload.</summary>
    public Task FillAsync(CancellationToken cancellation) =>
        Parallel.ForAsync(
            0,
            work.Keys,
            new ParallelOptions
            {
                MaxDegreeOfParallelism = Math.Clamp((64 << 20) / work.ValueSize, 1, FillersAtOnce),
                CancellationToken = cancellation,
            },
            (number, token) => new ValueTask(store.WriteAsync(KeyOf(number), NewValue(), token))
        );

    public Task SendAsync(CancellationToken cancellation)
    {
        if (Random.Shared.NextDouble() < work.ReadRatio)
        {
            return work.Scans
                ? ((IOrderedClient)store).ScanAsync(ChooseKey(), Random.Shared.Next(LongestScan) + 1, cancellation)
                : store.ReadAsync(ChooseKey(), cancellation);
        }

        return work.Write switch
        {
            WriteKind.Update => store.WriteAsync(ChooseKey(), NewValue(), cancellation),
            WriteKind.Insert => store.WriteAsync(NewKey(), NewValue(), cancellation),
            WriteKind.Expiring => ((IExpiringClient)store).WriteAsync(NewKey(), NewValue(), Work.TimeToLive, cancellation),
            WriteKind.Transfer => ((ITransactionalClient)store).TransferAsync(ChooseKey("from"), ChooseKey("to"), cancellation),
            WriteKind.Order => ((ITransactionalClient)store).OrderAsync(ChooseKey("orders"), NewValue(), "revenue", cancellation),
            _ => ReadAndWriteAsync(ChooseKey(), cancellation),
        };
    }

    /// <summary>Lists an empty range up to a hundred times a second, as reminders, locks and the status page do.</summary>
    public async Task ListBesideAsync(Func<bool> isRunning, CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        while (work.ListsBeside && isRunning() && await timer.WaitForNextTickAsync(cancellation))
        {
            await ((IOrderedClient)store).ScanAsync("none/"u8.ToArray(), LongestScan, cancellation);
        }
    }

    private async Task ReadAndWriteAsync(byte[] key, CancellationToken cancellation)
    {
        await store.ReadAsync(key, cancellation);
        await store.WriteAsync(key, NewValue(), cancellation);
    }

    private byte[] ChooseKey() =>
        KeyOf(
            work.Choice switch
            {
                KeyChoice.Uniform => Random.Shared.Next(work.Keys),
                KeyChoice.Zipfian => _ranks!.Next(Random.Shared),

                // The latest inserts may still be on their way.
                _ => work.Keys - 1 + Math.Max(0, Volatile.Read(ref _inserted) - work.Clients) - _ranks!.Next(Random.Shared),
            }
        );

    private string ChooseKey(string prefix) => $"{prefix}/{Random.Shared.Next(work.Keys)}";

    private byte[] NewKey() => KeyOf(work.Keys - 1 + Interlocked.Increment(ref _inserted));

    // The multiplication scatters the keys, so that neither new nor popular ones are neighbours.
    private byte[] KeyOf(long number) =>
        number < work.Keys && work.Choice == KeyChoice.Uniform
            ? Work.KeyOf((int)number)
            : Encoding.ASCII.GetBytes(
                $"{(work.Choice == KeyChoice.Uniform ? "new" : "ycsb")}/"
                    + $"{unchecked((ulong)(number < work.Keys ? number : number + _round) * 0x9E3779B97F4A7C15):x16}"
            );

    private byte[] NewValue()
    {
        byte[] value = GC.AllocateUninitializedArray<byte>(work.ValueSize);
        Random.Shared.NextBytes(value);
        return value;
    }
}
