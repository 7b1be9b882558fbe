using System.CommandLine;
using System.Diagnostics;
using Lattice.Bench.Load;
using Lattice.Bench.Peers;
using Lattice.Bench.Peers.Etcd;
using Lattice.Bench.Peers.Lattices;
using Lattice.Bench.Report;

namespace Lattice.Bench;

/// <summary><c>new</c>: the first writes of clusters that have just started. Each round of each store gets a cluster of its own.</summary>
internal static class NewCommand
{
    private static readonly Work One = new("one", 1, 1, 256, 0);
    private static readonly Work Many = new("many", 1, 64, 256, 0);

    private static readonly FirstLoad[] Loads =
    [
        new("one", "1 client, its first 3,000 puts", LatticePeer.PeerName, (store, stop) => PutAsync(store, 3000, stop)),
        new("one-longer", "1 client, its first 15,000 puts", LatticePeer.PeerName, (store, stop) => PutAsync(store, 15_000, stop)),
        new("many", "64 clients, their first 5 s", LatticePeer.PeerName, (store, stop) => RunForAsync(store, seconds: 5, stop)),
        new("etcd", "etcd's API, 64 clients, 2 s", LatticeEtcdPeer.PeerName, (store, stop) => RunForAsync(store, seconds: 2, stop)),
    ];

    public static Command Create()
    {
        var rounds = BenchOptions.Positive("--rounds", "Rounds per load and store; the report shows medians", 3);
        var secured = BenchOptions.Secured();
        var binary = BenchOptions.Binary();
        var loads = new Option<string>("--loads")
        {
            Description = "Loads, comma-separated",
            DefaultValueFactory = _ => string.Join(',', Loads.Select(load => load.Id)),
        };
        loads.AcceptWords(Loads.Select(load => load.Id));
        var command = new Command("new", "Compares the first writes of new clusters of Lattice and etcd.")
        {
            rounds,
            loads,
            secured,
            binary,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                bool isSecured = parsed.GetValue(secured);
                var setup = new LatticeSetup(Path.GetFullPath(parsed.GetValue(binary)!), Shards: 1, Verify: true) { HasTls = isSecured };
                var table = new Table(1, "load", "lattice, writes/s", "etcd, writes/s", "lattice does");

                IEnumerable<FirstLoad> chosen = Loads.IntersectBy(BenchOptions.Words(parsed.GetValue(loads)), load => load.Id);

                // With tokens, etcd's API needs a login that the client of this program lacks.
                foreach (FirstLoad load in chosen.Where(load => !isSecured || load.Peer == LatticePeer.PeerName))
                {
                    (List<double> own, List<double> etcd) = ([], []);
                    for (int round = 1; round <= parsed.GetValue(rounds); round++)
                    {
                        own.Add(await MeasureAsync(load.Peer, setup, load, cancellation));
                        etcd.Add(await MeasureAsync(EtcdPeer.PeerName, setup, load, cancellation));
                        Console.Error.WriteLine($"  {load.Name}, round {round}: {own[^1]:N0} /s, etcd {etcd[^1]:N0} /s");
                    }

                    (double rate, double rateOfEtcd) = (Median.Middle(own), Median.Middle(etcd));
                    table.Add(load.Name, $"{rate:N0}", $"{rateOfEtcd:N0}", $"{rate / rateOfEtcd:N2} ×");
                }

                Console.Write(table);
            }
        );
        return command;
    }

    private static async Task<double> MeasureAsync(string name, LatticeSetup setup, FirstLoad load, CancellationToken cancellation)
    {
        using var folder = new ScratchFolder();
        await using IPeer peer = StoreClients.Create(name, folder.Path, setup);
        await peer.StartAsync(cancellation);
        await using IStoreClient store = await StoreClients.ConnectAsync(name, peer.Address, cancellation);
        return await load.RunAsync(store, cancellation);
    }

    private static async Task<double> PutAsync(IStoreClient store, int puts, CancellationToken cancellation)
    {
        var requests = new Requests(store, One);
        long began = Stopwatch.GetTimestamp();
        for (int put = 0; put < puts; put++)
        {
            await requests.SendAsync(cancellation);
        }

        return puts / Stopwatch.GetElapsedTime(began).TotalSeconds;
    }

    private static async Task<double> RunForAsync(IStoreClient store, int seconds, CancellationToken cancellation)
    {
        var time = new RoundTime(TimeSpan.FromSeconds(seconds), WarmUp: TimeSpan.Zero);
        Latencies latencies = await LoadRound.RunAsync(store, Many, time, cancellation);
        return (double)latencies.Counts.Sum() / seconds;
    }

    /// <param name="Id">Its word in <c>--loads</c>.</param>
    /// <param name="Name">Its row.</param>
    /// <param name="Peer">The interface of Lattice that gets it.</param>
    /// <param name="RunAsync">Returns the writes of a second.</param>
    private sealed record FirstLoad(string Id, string Name, string Peer, Func<IStoreClient, CancellationToken, Task<double>> RunAsync);
}
