using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using Lattice.Bench.Load;
using Lattice.Bench.Peers;
using Lattice.Bench.Peers.Lattices;
using Lattice.Bench.Report;
using Lattice.Client;

namespace Lattice.Bench;

/// <summary><c>standby</c>: measures how far a standby is behind, and how long a takeover lasts.</summary>
internal static class StandbyCommand
{
    private const int ValueBytes = 16 << 10;
    private const int Fillers = 16;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    public static Command Create()
    {
        var megabytes = BenchOptions.Positive("--megabytes", "Size of the data, in MiB", 512);
        var nodes = BenchOptions.Positive("--nodes", "Nodes of each site", 3);
        var seconds = BenchOptions.Positive("--seconds", "Seconds at half of the highest rate of writes", 30);
        var binary = BenchOptions.Binary();
        var command = new Command("standby", "Measures the lag of a standby, a planned switch, and the takeover after a disaster.")
        {
            megabytes,
            nodes,
            seconds,
            binary,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using var folder = new ScratchFolder();
                var setup = new LatticeSetup(Path.GetFullPath(parsed.GetValue(binary)!), 1, Verify: true)
                {
                    IsArchived = true,
                    Nodes = parsed.GetValue(nodes),
                };
                await using var first = new LatticePeer(Path.Combine(folder.Path, "first"), setup);
                await using var second = new LatticePeer(Path.Combine(folder.Path, "second"), setup with { Source = first.Archive });
                await using var third = new LatticePeer(Path.Combine(folder.Path, "third"), setup with { Source = second.Archive });
                await first.StartAsync(cancellation);
                await using LatticeClient client = await ConnectAsync([first, second, third], cancellation);
                await using IStoreClient store = await StoreClients.ConnectAsync(first.Name, first.Address, cancellation);
                Work work = Work.All.First(known => known.Name == "writes-64");
                double highest = await WriteAsync(
                    store,
                    work,
                    new RoundTime(TimeSpan.FromSeconds(8), TimeSpan.FromSeconds(8)),
                    cancellation
                );
                await FillAsync(client, parsed.GetValue(megabytes), cancellation);
                await first.RunAsync(["archive", "snapshot"], cancellation);

                await StartStandbyAsync(second, client, cancellation);
                var time = new RoundTime(TimeSpan.FromSeconds(parsed.GetValue(seconds)), TimeSpan.Zero);
                Work half = work with { Clients = 1, Rate = (int)(highest / 2) };
                Task<Round> writing = MeasureAsync(first, () => WriteAsync(store, half, time, cancellation));
                double lag = await FindLargestLagAsync(second, writing, cancellation);
                Round followed = await writing;

                await Task.WhenAll(Enumerable.Range(1, setup.Nodes).Select(second.KillAsync));
                Round alone = await MeasureAsync(first, () => WriteAsync(store, half, time, cancellation));

                await StartStandbyAsync(second, client, cancellation);
                TimeSpan pause = await FindLongestPauseAsync(client, second.RunAsync(["admin", "promote"], cancellation), cancellation);

                await StartStandbyAsync(third, client, cancellation);
                await Task.WhenAll(Enumerable.Range(1, setup.Nodes).Select(second.KillAsync));
                TimeSpan takeover = await FindLongestPauseAsync(
                    client,
                    third.RunAsync(["admin", "promote", "--yes"], cancellation),
                    cancellation
                );

                var table = new Table(
                    0,
                    "MiB",
                    "highest writes/s",
                    "writes/s followed",
                    "primary's processor time",
                    "largest lag, s",
                    "planned pause, s",
                    "after a disaster, s"
                );
                table.Add(
                    $"{parsed.GetValue(megabytes):N0}",
                    $"{highest:N0}",
                    $"{followed.WritesPerSecond:N0}",
                    Table.Percent(followed.CostOfWrite / alone.CostOfWrite),
                    $"{lag:0.0}",
                    $"{pause.TotalSeconds:0.0}",
                    $"{takeover.TotalSeconds:0.0}"
                );
                Console.Write(table);
            }
        );
        return command;
    }

    private static Task<LatticeClient> ConnectAsync(LatticePeer[] sites, CancellationToken cancellation)
    {
        var options = new LatticeClientOptions { ClusterName = "", RequestTimeout = TimeSpan.FromMinutes(3) };
        sites.SelectMany(site => site.GatewayPorts).ToList().ForEach(port => options.Gateways.Add($"127.0.0.1:{port}"));
        return LatticeClient.ConnectAsync(options, cancellation);
    }

    private static async Task<double> WriteAsync(IStoreClient store, Work work, RoundTime time, CancellationToken cancellation) =>
        Latencies.Join(work.Name, "", [await LoadRound.RunAsync(store, work, time, cancellation)], time.Measured).OperationsPerSecond;

    private static async Task<Round> MeasureAsync(LatticePeer primary, Func<Task<double>> write)
    {
        TimeSpan before = primary.Processes.ProcessorTime;
        double rate = await write();
        return new Round(rate, primary.Processes.ProcessorTime - before);
    }

    private static Task FillAsync(LatticeClient client, int megabytes, CancellationToken cancellation) =>
        Parallel.ForAsync(
            0,
            megabytes * ((1 << 20) / ValueBytes),
            new ParallelOptions { MaxDegreeOfParallelism = Fillers, CancellationToken = cancellation },
            async (number, token) =>
            {
                byte[] value = new byte[ValueBytes];
                Random.Shared.NextBytes(value);
                await client.PutAsync(Encoding.UTF8.GetBytes($"data/{number:D9}"), value, cancellation: token);
            }
        );

    /// <summary>Returns when every node has caught up. That may take longer than the patience of a start.</summary>
    private static async Task StartStandbyAsync(LatticePeer standby, LatticeClient primary, CancellationToken cancellation)
    {
        await standby.StartProcessesAsync(cancellation);
        long began = Stopwatch.GetTimestamp();
        using var http = new HttpClient();
        while (
            await ReadLagAsync(standby, http, cancellation) > 8
            || (await standby.StatusAsync(cancellation))?.GetProperty("health").GetString() != "Healthy"
        )
        {
            await primary.PutAsync("tick", "", cancellation: cancellation);
            await Task.Delay(10 * PollInterval, cancellation);
            bool hasNodeEnded = standby.GatewayPorts.Where((_, i) => standby.Processes[i + 1].HasExited).Any();
            if (hasNodeEnded || Stopwatch.GetElapsedTime(began) > TimeSpan.FromHours(1))
            {
                throw new TimeoutException($"The standby has not caught up: {await standby.StatusAsync(cancellation)}");
            }
        }
    }

    private static async Task<double> FindLargestLagAsync(LatticePeer standby, Task load, CancellationToken cancellation)
    {
        using var http = new HttpClient();
        double largest = 0;
        for (; !load.IsCompleted; await Task.Delay(2 * PollInterval, cancellation))
        {
            largest = Math.Max(largest, await ReadLagAsync(standby, http, cancellation));
        }

        return largest;
    }

    /// <summary>Returns the largest lag of a node; infinite if one does not answer.</summary>
    private static async Task<double> ReadLagAsync(LatticePeer standby, HttpClient http, CancellationToken cancellation)
    {
        try
        {
            string[] pages = await Task.WhenAll(
                standby.GatewayPorts.Select(
                    (_, i) => http.GetStringAsync(new Uri($"http://{standby.MetricsAddress(i + 1)}/metrics"), cancellation)
                )
            );
            return pages
                .Select(page => page.Split('\n').Single(line => line.StartsWith("lattice_standby_lag_seconds", StringComparison.Ordinal)))
                .Max(line => double.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture));
        }
        catch (HttpRequestException)
        {
            return double.PositiveInfinity;
        }
    }

    /// <summary>Returns the longest wait for a write, from the start of a command until the first write after its end.</summary>
    private static async Task<TimeSpan> FindLongestPauseAsync(LatticeClient client, Task command, CancellationToken cancellation)
    {
        TimeSpan longest = TimeSpan.Zero;
        for (bool hasEnded = false; !hasEnded; await Task.Delay(PollInterval, cancellation))
        {
            hasEnded = command.IsCompleted;
            await (hasEnded ? command : Task.CompletedTask);
            long began = Stopwatch.GetTimestamp();
            await client.PutAsync("tick", "", cancellation: cancellation);
            longest = TimeSpan.FromTicks(Math.Max(longest.Ticks, Stopwatch.GetElapsedTime(began).Ticks));
        }

        return longest;
    }

    private sealed record Round(double WritesPerSecond, TimeSpan ProcessorTime)
    {
        /// <summary>Comparable between rounds of the same length.</summary>
        public double CostOfWrite => ProcessorTime.TotalSeconds / WritesPerSecond;
    }
}
