using System.Diagnostics;
using System.Globalization;
using System.Text;
using Lattice.Bench.Load;
using Lattice.Bench.Peers;
using Lattice.Bench.Peers.Lattices;
using Lattice.Bench.Report;

namespace Lattice.Bench.Backups;

/// <summary>
/// Backs up a large state while clients write. Measures the additional memory of the node and the command, and the clients'
/// remaining throughput.
/// </summary>
internal static class BackupSoak
{
    private const int Node = 1;
    private const int RecordBytes = 64 << 10;
    private const int FillersAtOnce = 16;
    private const int ValueBytes = 256;
    private const long MaxBytesMore = 100L << 20;
    private const double LeastShare = 0.7;

    private static readonly TimeSpan Round = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(100);

    // A backup has a lower priority than requests; one that takes longer than this has failed.
    private static readonly TimeSpan LongestBackup = TimeSpan.FromMinutes(10);

    /// <summary>
    /// Fills a cluster, then alternates measurements without and with a backup, so that a machine with varying speed affects both
    /// alike. Prints the results.
    /// </summary>
    /// <returns>
    /// Whether memory stayed below its limit in every round, and the median round kept the guaranteed share of the throughput.
    /// </returns>
    public static async Task<bool> RunAsync(
        LatticePeer peer,
        string folder,
        (double GiB, int Clients, TimeSpan Seconds, int Rounds) what,
        CancellationToken cancellation
    )
    {
        IStoreClient store = await StoreClients.ConnectAsync(peer.Name, peer.Address, cancellation).ConfigureAwait(false);
        await using var closing = store.ConfigureAwait(false);
        await FillAsync(store, (int)(what.GiB * (1 << 30) / RecordBytes), cancellation).ConfigureAwait(false);

        var table = new Table(0, "takes s", "writes/s before", "writes/s meanwhile", "share", "node, MiB more", "command, MiB more");
        var shares = new List<double>();
        bool isFlat = true;
        for (int round = 0; round < what.Rounds; round++)
        {
            var before = new MemoryPeak();
            RoundResult usual;
            using (before.Watch(() => peer.ResidentBytes(Node), () => true, SampleInterval))
            {
                usual = await LoadAsync(store, what.Clients, new RoundTime(what.Seconds, what.Seconds / 2), cancellation);
            }

            long began = Stopwatch.GetTimestamp();
            (double during, long nodeBytes, long commandMore) = await BackUpAsync(peer, store, folder, what.Clients, cancellation);
            long nodeMore = nodeBytes - before.Bytes;
            shares.Add(during / usual.OperationsPerSecond);
            isFlat &= nodeMore < MaxBytesMore && commandMore < MaxBytesMore;
            table.Add(
                $"{Stopwatch.GetElapsedTime(began).TotalSeconds:0}",
                $"{usual.OperationsPerSecond:N0}",
                $"{during:N0}",
                Table.Percent(shares[^1]),
                $"{MiB(nodeMore)}",
                $"{MiB(commandMore)}"
            );
        }

        Console.Write(table);
        double median = shares.Order().ElementAt(shares.Count / 2);
        Console.Error.WriteLine(
            $"Median share: {median:P0}. Limits: at least {LeastShare:P0}, and less than {MiB(MaxBytesMore)} MiB more memory."
        );
        return isFlat && median >= LeastShare;
    }

    private static async Task<(double WritesPerSecond, long NodeBytes, long CommandBytesMore)> BackUpAsync(
        LatticePeer peer,
        IStoreClient store,
        string folder,
        int clients,
        CancellationToken cancellation
    )
    {
        string file = Path.Combine(folder, "backup.tar.gz");
        long began = Stopwatch.GetTimestamp();
        using Process command = peer.Command("backup", string.Create(CultureInfo.InvariantCulture, $"{Node}"), file);
        Task<string> said = command.StandardError.ReadToEndAsync(cancellation);
        Task<string> printed = command.StandardOutput.ReadToEndAsync(cancellation);
        var (node, cli) = (new MemoryPeak(), new MemoryPeak());
        var rates = new List<double>();
        using (node.Watch(() => peer.ResidentBytes(Node), () => true, SampleInterval))
        using (cli.Watch(() => Resident(command), () => File.Exists(file + ".partial"), SampleInterval))
        {
            while (!command.HasExited)
            {
                if (Stopwatch.GetElapsedTime(began) > LongestBackup)
                {
                    command.Kill();
                    throw new TimeoutException($"The backup did not end within {LongestBackup.TotalMinutes} minutes.");
                }

                rates.Add(
                    (
                        await LoadAsync(store, clients, new RoundTime(Round, TimeSpan.Zero), cancellation).ConfigureAwait(false)
                    ).OperationsPerSecond
                );
            }
        }

        await command.WaitForExitAsync(cancellation).ConfigureAwait(false);
        await printed;
        string errors = await said;
        if (command.ExitCode != 0)
        {
            throw new InvalidOperationException($"The backup failed: {errors}");
        }

        // The backup ended during the last interval.
        return (rates.Count > 1 ? rates.SkipLast(1).Average() : rates[0], node.Bytes, cli.Bytes - cli.First);
    }

    private static async Task FillAsync(IStoreClient store, int records, CancellationToken cancellation) =>
        await Parallel
            .ForEachAsync(
                Enumerable.Range(0, records),
                new ParallelOptions { MaxDegreeOfParallelism = FillersAtOnce, CancellationToken = cancellation },
                async (i, token) =>
                {
                    byte[] value = new byte[RecordBytes];
                    new Random(i).NextBytes(value);
                    await store
                        .WriteAsync(Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"fill/{i}")), value, token)
                        .ConfigureAwait(false);
                }
            )
            .ConfigureAwait(false);

    private static async Task<RoundResult> LoadAsync(IStoreClient store, int clients, RoundTime time, CancellationToken cancellation)
    {
        var work = new Work("backup", 1, clients, ValueBytes, 0);
        return Latencies.Join(
            work.Name,
            LatticePeer.PeerName,
            [await LoadRound.RunAsync(store, work, time, cancellation).ConfigureAwait(false)],
            time.Measured
        );
    }

    private static long Resident(Process process)
    {
        process.Refresh();
        return process.HasExited ? 0 : process.WorkingSet64;
    }

    private static long MiB(long bytes) => bytes >> 20;
}
