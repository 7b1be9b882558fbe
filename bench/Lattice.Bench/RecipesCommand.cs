using System.CommandLine;
using Lattice.Bench.Load;
using Lattice.Bench.Peers;
using Lattice.Bench.Peers.Etcd;
using Lattice.Bench.Peers.Lattices;
using Lattice.Bench.Recipes;
using Lattice.Bench.Report;
using Lattice.Client;
using StackExchange.Redis;

namespace Lattice.Bench;

/// <summary><c>recipes</c>: counters, locks and cache operations of Lattice, Redis and etcd, through their usual clients.</summary>
internal static class RecipesCommand
{
    private const int ValueBytes = 256;

    private static readonly TimeSpan Settling = TimeSpan.FromMilliseconds(300);

    private static readonly Recipe[] All =
    [
        new("one counter, 1 client", 1, 1, (store, key, _) => store.IncrementAsync($"counter/{key}")),
        new("one counter, 64 clients", 64, 1, (store, key, _) => store.IncrementAsync($"counter/{key}")),
        new("one lock, 1 client", 1, 1, (store, key, _) => store.LockAndReleaseAsync(key)),
        new("one lock, 64 clients", 64, 1, (store, key, _) => store.LockAndReleaseAsync(key)),
        new("10,000 locks, 64 clients", 64, 10_000, (store, key, _) => store.LockAndReleaseAsync(key)),
        new("cache set, 64 clients", 64, 500, (store, key, value) => store.SetAsync($"cache/{key}", value)),
        new("cache get, 64 clients", 64, 500, (store, key, _) => store.GetAsync($"cache/{key}")),
    ];

    public static Command Create()
    {
        var seconds = BenchOptions.Positive("--seconds", "Measured seconds of each round", 5);
        var rounds = BenchOptions.Positive("--rounds", "Rounds of each peer and workload, after an unmeasured one", 3);
        var binary = BenchOptions.Binary();
        var command = new Command("recipes", "Compares counters, locks and cache operations with Redis and etcd.")
        {
            seconds,
            rounds,
            binary,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using var folder = new ScratchFolder();
                await using var lattice = new LatticePeer(
                    folder.Path,
                    new LatticeSetup(Path.GetFullPath(parsed.GetValue(binary)!), 1, Verify: true)
                );
                await using var redis = new RedisPeer(folder.Path);
                await using var etcd = new EtcdPeer(folder.Path);
                await Task.WhenAll(lattice.StartAsync(cancellation), redis.StartAsync(cancellation), etcd.StartAsync(cancellation));
                await using var client = await LatticeClient.ConnectAsync(LatticeStoreClient.Options(lattice.Address), cancellation);
                await using var connection = await ConnectionMultiplexer.ConnectAsync(redis.Address);
                using var etcdRecipes = new EtcdRecipes(etcd.Address);
                (IPeer, IRecipes)[] peers =
                [
                    (lattice, new LatticeRecipes(client)),
                    (redis, new RedisRecipes(connection.GetDatabase())),
                    (etcd, etcdRecipes),
                ];
                await RunAsync(peers, parsed.GetValue(rounds), TimeSpan.FromSeconds(parsed.GetValue(seconds)), cancellation);
            }
        );
        return command;
    }

    private static async Task RunAsync((IPeer Peer, IRecipes Store)[] peers, int rounds, TimeSpan time, CancellationToken cancellation)
    {
        // Fails with the cause if a peer cannot run a recipe. The rounds only count errors.
        await Task.WhenAll(peers.SelectMany(peer => All.Select(recipe => recipe.Run(peer.Store, "first", []))));
        var results = new List<RoundResult>();
        for (int round = 0; round <= rounds; round++)
        {
            Console.Error.WriteLine(round == 0 ? "warm-up" : $"round {round} of {rounds}");
            foreach (Recipe recipe in All)
            {
                foreach ((IPeer peer, IRecipes store) in peers)
                {
                    var work = new Work(recipe.Name, 1, recipe.Clients, ValueBytes, 0, recipe.Keys);
                    Latencies measured = await LoadRound.RunAsync(
                        new RecipeClient(recipe, store),
                        work,
                        new RoundTime(time, Settling),
                        cancellation
                    );
                    results.Add(Latencies.Join(recipe.Name, peer.Name, [measured], time));
                }
            }
        }

        Array.ForEach(peers, each => Console.Error.WriteLine($"{each.Peer.Name}: {each.Peer.Description}"));
        Console.Write(RunReport.LoadTable(Median.Of(results.Skip(All.Length * peers.Length)), name => name));
    }
}
