using System.Diagnostics;
using Lattice.Bench.Load;
using Lattice.Bench.Peers;
using Lattice.Bench.Peers.Lattices;
using Lattice.Bench.Report;

namespace Lattice.Bench.Scaling;

/// <summary>Measures one configuration on a new cluster.</summary>
internal static class GrowthRun
{
    private const int Killed = 2;
    private const int UncachedRecords = 1_000_000;

    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Idle = TimeSpan.FromSeconds(10);

    public static async Task<GrowthPoint> RunAsync(
        int value,
        GrowthCase at,
        string binary,
        string folder,
        RoundTime time,
        int rounds,
        CancellationToken cancellation
    )
    {
        var peer = new LatticePeer(folder, at.Setup(binary));
        await using var ending = peer.ConfigureAwait(false);
        await peer.StartAsync(cancellation).ConfigureAwait(false);
        IStoreClient store = await StoreClients.ConnectAsync(peer.Name, peer.Address, cancellation).ConfigureAwait(false);
        await using var closing = store.ConfigureAwait(false);
        await new Requests(store, at.Writes).FillAsync(cancellation).ConfigureAwait(false);
        await LoadRound
            .RunAsync(store, at.Writes with { ReadRatio = 0.5 }, new RoundTime(time.FirstWarmUp, TimeSpan.Zero), cancellation)
            .ConfigureAwait(false);
        Median writes = await LoadAsync(store, at.Writes, time, rounds, cancellation).ConfigureAwait(false);
        Median reads = await LoadAsync(store, at.Reads, time, rounds, cancellation).ConfigureAwait(false);
        long memory = Enumerable.Range(1, at.Nodes).Max(peer.ResidentBytes) >> 20;
        double idle = await IdleAsync(peer, cancellation).ConfigureAwait(false);

        long began = Stopwatch.GetTimestamp();
        await peer.RunAsync(["admin", "snapshot", "1"], cancellation).ConfigureAwait(false);
        double snapshot = Stopwatch.GetElapsedTime(began).TotalSeconds;

        await peer.KillAsync(Killed).ConfigureAwait(false);
        began = Stopwatch.GetTimestamp();
        await peer.RestartAsync(Killed, cancellation).ConfigureAwait(false);
        double restart = Stopwatch.GetElapsedTime(began).TotalSeconds;

        // The newest records are only in the log until a checkpoint.
        await peer.RunAsync(["admin", "compact-log", "1", "1000"], cancellation);
        await peer.Processes.DisposeAsync();
        return new GrowthPoint(
            value,
            writes.OperationsPerSecond,
            writes.P50,
            writes.P99,
            reads.OperationsPerSecond,
            reads.P50,
            reads.P99,
            memory,
            idle,
            snapshot,
            restart,
            writes.Errors + reads.Errors
        )
        {
            EngineReadsPerSecond = at is { Shards: 1, Records: >= UncachedRecords }
                ? EngineReads.PerSecond(peer.StateFolder(1), at.Records, time)
                : null,
        };
    }

    private static async Task<Median> LoadAsync(IStoreClient store, Work work, RoundTime time, int rounds, CancellationToken cancellation)
    {
        var results = new List<RoundResult>();
        for (int round = 0; round < rounds; round++)
        {
            results.Add(
                Latencies.Join(
                    work.Name,
                    LatticePeer.PeerName,
                    [await LoadRound.RunAsync(store, work, time, cancellation).ConfigureAwait(false)],
                    time.Measured
                )
            );
        }

        return Median.Of(results)[0];
    }

    private static async Task<double> IdleAsync(LatticePeer peer, CancellationToken cancellation)
    {
        // Waits for background work that the load has caused.
        await Task.Delay(Settling, cancellation).ConfigureAwait(false);
        TimeSpan before = peer.Processes.ProcessorTime;
        await Task.Delay(Idle, cancellation).ConfigureAwait(false);
        return (peer.Processes.ProcessorTime - before).TotalMilliseconds / Idle.TotalSeconds;
    }
}
