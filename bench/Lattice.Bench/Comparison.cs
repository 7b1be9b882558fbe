using System.Diagnostics;
using System.Globalization;
using Lattice.Bench.Load;
using Lattice.Bench.Peers;
using Lattice.Bench.Report;

namespace Lattice.Bench;

/// <summary>Loads one peer at a time, alternately, so that other activity on the machine affects all of them alike.</summary>
internal static class Comparison
{
    /// <summary>Runs all workloads, and then kills leaders if requested.</summary>
    /// <param name="peers">The started peers.</param>
    /// <param name="works">The workloads.</param>
    /// <param name="time">Duration of a round.</param>
    /// <param name="rounds">Rounds per workload and peer.</param>
    /// <param name="killLeaders">Whether to kill one leader and pause one in each round, at the end.</param>
    /// <param name="output">Receives the progress.</param>
    /// <param name="cancellation">Cancels the run.</param>
    public static async Task<RunReport> RunAsync(
        IReadOnlyList<IPeer> peers,
        IReadOnlyList<Work> works,
        RoundTime time,
        int rounds,
        bool killLeaders,
        TextWriter output,
        CancellationToken cancellation
    )
    {
        var stores = new Dictionary<string, IStoreClient>();
        try
        {
            foreach (IPeer peer in peers)
            {
                stores[peer.Name] = await StoreClients.ConnectAsync(peer.Name, peer.Address, cancellation).ConfigureAwait(false);
                await LoadRound
                    .RunAsync(stores[peer.Name], Work.Mixed, new RoundTime(time.FirstWarmUp, TimeSpan.Zero), cancellation)
                    .ConfigureAwait(false);
            }

            var results = new List<RoundResult>();
            Work? filled = null;

            // Loads of one peer are compared with each other, so they alternate too. But not if one leaves work for compaction behind: that
            // would slow down the others, and raise its own share.
            bool alternates =
                peers.Count == 1
                && works.All(work => work is { ReadRatio: 0, Write: WriteKind.Update } && work.ValueSize == works[0].ValueSize);
            (int passes, int repeats) = alternates ? (rounds, 1) : (1, rounds);
            foreach ((int pass, Work work) in Enumerable.Range(0, passes).SelectMany(pass => works.Select(work => (pass, work))))
            {
                IPeer[] suited = [.. peers.Where(peer => work.Suits(stores[peer.Name]))];

                // Reads have to find records of their size. The workloads of YCSB share theirs.
                if (work.ReadRatio > 0 && (filled?.Keys, filled?.ValueSize) != (work.Keys, work.ValueSize))
                {
                    foreach (IPeer peer in peers)
                    {
                        await new Requests(stores[peer.Name], work).FillAsync(cancellation);
                    }
                }

                filled = work.ReadRatio > 0 ? work : null;
                for (int round = pass + 1; round <= pass + repeats; round++)
                {
                    foreach (IPeer peer in suited)
                    {
                        RoundResult result = await MeasureAsync(peer, stores[peer.Name], work, time, cancellation);
                        cancellation.ThrowIfCancellationRequested();
                        results.Add(result);
                        output.WriteLine(
                            string.Create(
                                CultureInfo.InvariantCulture,
                                $"  {work.Name, -16} {peer.Name, -20} round {round}: {result.OperationsPerSecond, 9:0} /s "
                                    + $"  p50 {result.P50, 7:0} us   p99 {result.P99, 7:0} us   errors {result.Errors}"
                            )
                        );
                    }
                }
            }

            var losses = new List<LeaderLossResult>();
            for (int round = 1; killLeaders && round <= rounds; round++)
            {
                foreach (LeaderFault fault in Enum.GetValues<LeaderFault>())
                {
                    foreach (IReplicatedPeer peer in peers.OfType<IReplicatedPeer>())
                    {
                        LeaderLossResult loss = await LeaderLoss
                            .RunAsync(peer, stores[peer.Name], fault, cancellation)
                            .ConfigureAwait(false);
                        losses.Add(loss);
                        output.WriteLine($"  {fault} leader {peer.Name, -18} round {round}: {loss.WithoutWritesMs:0} ms without writes");
                    }
                }
            }

            return new RunReport(peers, time, results, losses);
        }
        finally
        {
            foreach (IStoreClient store in stores.Values)
            {
                await store.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    /// <summary>Runs one round, and measures what it costs the servers.</summary>
    public static async Task<RoundResult> MeasureAsync(
        IPeer peer,
        IStoreClient store,
        Work work,
        RoundTime time,
        CancellationToken cancellation
    )
    {
        var started = new TaskCompletionSource();
        Task<(double? Cores, double? Memory)> usage = MeasureUsageAsync();
        RoundResult result;
        if (work.Processes > 1)
        {
            result = await ClientProcesses.RunAsync(peer, work, time, started.SetResult, cancellation);
        }
        else
        {
            started.SetResult();
            result = Latencies.Join(work.Name, peer.Name, [await LoadRound.RunAsync(store, work, time, cancellation)], time.Measured);
        }

        (double? cores, double? memory) = await usage;
        return result with { ServerTime = cores * 1e6 / result.OperationsPerSecond, ServerMemory = memory };

        async Task<(double?, double?)> MeasureUsageAsync()
        {
            if (peer is not ILocalPeer { Processes: var servers })
            {
                return default;
            }

            await started.Task;
            await Task.Delay(time.WarmUp, cancellation);
            (TimeSpan before, long began) = (servers.ProcessorTime, Stopwatch.GetTimestamp());
            double? largest = null;
            while (Stopwatch.GetElapsedTime(began) < time.Measured)
            {
                await Task.Delay(time.Measured / 20, cancellation);
                largest = OperatingSystem.IsLinux() ? Math.Max(largest ?? 0, servers.LargestMemory) : null;
            }

            return ((servers.ProcessorTime - before) / Stopwatch.GetElapsedTime(began), largest);
        }
    }
}
