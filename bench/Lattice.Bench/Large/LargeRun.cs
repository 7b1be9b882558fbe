using System.Diagnostics;
using System.Security.Cryptography;
using Lattice.Bench.Backups;
using Lattice.Bench.Load;
using Lattice.Bench.Peers;
using Lattice.Bench.Peers.Etcd;
using Lattice.Bench.Peers.Lattices;

namespace Lattice.Bench.Large;

/// <summary>Measures a new cluster with few records, fills it, and measures it again.</summary>
internal sealed class LargeRun(ILocalPeer peer, IStoreClient store, RoundTime time, CancellationToken cancellation)
{
    private const int FewRecords = 10_000;
    private const int ValueBytes = 256;
    private const int Fillers = 512;
    private const int RecordsPerTransaction = 128;

    // The multiples of a prime visit every record once, in an order that has nothing to do with that of the keys.
    private const long Scatter = 2_654_435_761;

    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan LongestSettling = TimeSpan.FromMinutes(5);

    public async Task<LargeResult> MeasureAsync(int records, bool splits)
    {
        var memory = new MemoryPeak();
        using IDisposable watching = memory.Watch(() => (long)peer.Processes.LargestMemory << 20, () => true, TimeSpan.FromSeconds(0.2));
        await FillAsync(FewRecords);
        await WarmUpAsync(WorkOf(FewRecords, readRatio: 0.5));
        Rates few = await MeasureRatesAsync(FewRecords);

        double writtenBefore = await SettleAsync();
        await TimeAsync("fill", FillAsync(records));
        double written = (await SettleAsync() - writtenBefore) / records / ValueBytes;
        Rates many = await MeasureRatesAsync(records);

        // A disturbance of the machine during the first measurement would raise the shares.
        few = few.FasterOf(await MeasureRatesAsync(FewRecords));
        var result = new LargeResult(peer.Name, few, many, written, memory.Bytes, Snapshot: null, Split: null);
        if (!splits || peer is not LatticePeer lattice)
        {
            return result;
        }

        await SettleAsync();
        TimeSpan snapshot = await TimeAsync("snapshot", lattice.RunAsync(["admin", "snapshot", "1"], cancellation));
        TimeSpan split = await TimeAsync("split", lattice.RunAsync(["admin", "split", "1"], cancellation));
        return result with { MemoryBytes = memory.Bytes, Snapshot = snapshot, Split = split };
    }

    private static Work WorkOf(int records, double readRatio) => new("large", Processes: 1, Clients: 64, ValueBytes, readRatio, records);

    private async Task<TimeSpan> TimeAsync(string step, Task running)
    {
        var clock = Stopwatch.StartNew();
        await running;
        await Console.Error.WriteLineAsync($"  {peer.Name}: {step} took {clock.Elapsed.TotalSeconds:0.0} s");
        return clock.Elapsed;
    }

    /// <summary>Waits until the nodes hardly write, so that compaction counts for the load that has caused it.</summary>
    /// <returns>The bytes that a node has written since its start.</returns>
    private async Task<double> SettleAsync()
    {
        var clock = Stopwatch.StartNew();
        double before;
        do
        {
            before = peer.Processes.WrittenBytes;
            await Task.Delay(QuietTime, cancellation);
        } while (peer.Processes.WrittenBytes - before > 1 << 20 && clock.Elapsed < LongestSettling);

        return peer.Processes.WrittenBytes;
    }

    private Task FillAsync(int records)
    {
        IEnumerable<(byte[] Key, byte[] Value)> all = Enumerable
            .Range(0, records)
            .Select(number => (Work.KeyOf((int)(number * Scatter % records)), RandomNumberGenerator.GetBytes(ValueBytes)));

        // With single puts, etcd would need ten times as long.
        return store is EtcdStoreClient etcd
            ? Parallel.ForEachAsync(all.Chunk(RecordsPerTransaction), Callers(Fillers / RecordsPerTransaction * 2), (chunk, token) =>
                new ValueTask(etcd.WriteAsync(chunk, token))
            )
            : Parallel.ForEachAsync(all, Callers(Fillers), (record, token) =>
                new ValueTask(store.WriteAsync(record.Key, record.Value, token))
            );

        ParallelOptions Callers(int count) => new() { MaxDegreeOfParallelism = count, CancellationToken = cancellation };
    }

    // Few records cause no compaction that the load has to include.
    private RoundTime TimeOf(Work work) => work.Keys > FewRecords ? time : time with { Measured = time.Measured / 3 };

    private Task<Latencies> WarmUpAsync(Work work) =>
        LoadRound.RunAsync(store, work, new RoundTime(time.FirstWarmUp, TimeSpan.Zero), cancellation);

    private async Task<Rates> MeasureRatesAsync(int records)
    {
        RoundResult writes = await MeasureLoadAsync("writes", WorkOf(records, readRatio: 0));
        await SettleAsync();
        if (records > FewRecords)
        {
            // Compaction has replaced the files whose blocks were cached.
            await WarmUpAsync(WorkOf(records, readRatio: 1));
        }

        return new Rates(writes, await MeasureLoadAsync("reads", WorkOf(records, readRatio: 1)));
    }

    private async Task<RoundResult> MeasureLoadAsync(string name, Work work)
    {
        RoundResult round = await Comparison.MeasureAsync(peer, store, work, TimeOf(work), cancellation);
        await Console.Error.WriteLineAsync(
            $"  {peer.Name}, {work.Keys:N0} records: {round.OperationsPerSecond:N0} {name}/s, {round.ServerTime:0} µs of CPU each, "
                + $"p99.9 {round.P999 / 1000:N0} ms"
        );
        return round;
    }
}
