using System.CommandLine;
using System.Text;
using Lattice.Bench.Load;
using Lattice.Bench.Peers.Etcd;
using Lattice.Bench.Peers.Lattices;
using Lattice.Bench.Report;

namespace Lattice.Bench;

/// <summary><c>http</c>: compares the HTTP API with etcd's JSON gateway. Both get their requests at their leader.</summary>
internal static class HttpCommand
{
    private static readonly Work[] Works = [.. Work.All.Where(work => work.Name is "writes-64" or "reads-64")];

    public static Command Create()
    {
        var seconds = BenchOptions.Positive("--seconds", "Measured seconds of each round", 4);
        var rounds = BenchOptions.Positive("--rounds", "Rounds of each workload and store; the report shows medians", 3);
        var firstWarmUp = BenchOptions.FirstWarmUp();
        var binary = BenchOptions.Binary();
        var command = new Command("http", "Compares the HTTP API with etcd's JSON gateway. Needs wrk.")
        {
            seconds,
            rounds,
            firstWarmUp,
            binary,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using var folder = new ScratchFolder();
                var setup = new LatticeSetup(Path.GetFullPath(parsed.GetValue(binary)!), 1, Verify: true);
                await using var lattice = new LatticePeer(folder.Path, setup) { ServesHttp = true };
                await using var etcd = new EtcdPeer(folder.Path);
                await Task.WhenAll(lattice.StartAsync(cancellation), etcd.StartAsync(cancellation));
                Wrk[] stores =
                [
                    new(lattice.Name, $"http://{lattice.HttpAddress(await lattice.LeaderAsync(silent: 0, cancellation))}", OfLattice),
                    new(etcd.Name, etcd.Address.Split(',')[await etcd.LeaderAsync(silent: 0, cancellation) - 1], OfEtcd),
                ];

                List<RoundResult> results = [];
                foreach (Work work in Works)
                {
                    for (int round = 0; round <= parsed.GetValue(rounds); round++)
                    {
                        var time = TimeSpan.FromSeconds(parsed.GetValue(round == 0 ? firstWarmUp : seconds));
                        foreach (Wrk store in stores)
                        {
                            RoundResult result = await store.RunAsync(work, time, folder.Path, cancellation);
                            results.AddRange(round == 0 ? [] : [result]);
                        }
                    }
                }

                Console.Write(ToTable(Median.Of(results)));
            }
        );
        return command;
    }

    private static string OfLattice(byte[] key, byte[]? value) =>
        value is null
            ? $"wrk.format('GET', '/v1/records/{Encoding.ASCII.GetString(key)}')"
            : $"wrk.format('PUT', '/v1/records/{Encoding.ASCII.GetString(key)}', nil, '{Encoding.ASCII.GetString(value)}')";

    private static string OfEtcd(byte[] key, byte[]? value)
    {
        string name = Convert.ToBase64String(key);
        return value is null
            ? $$"""wrk.format('POST', '/v3/kv/range', nil, '{"key":"{{name}}"}')"""
            : $$"""wrk.format('POST', '/v3/kv/put', nil, '{"key":"{{name}}","value":"{{Convert.ToBase64String(value)}}"}')""";
    }

    private static Table ToTable(List<Median> medians)
    {
        var table = new Table(2, "load", "store", "ops/s", "lattice does", "spread", "p50 / p99 ms");
        foreach (Median median in medians)
        {
            Median lattice = medians.First(other => other.Work == median.Work);
            table.Add(
                median == lattice ? Works.First(work => work.Name == median.Work).Description : "",
                median.Peer,
                Table.Rate(median.OperationsPerSecond, median.Errors),
                median == lattice ? "" : $"{lattice.OperationsPerSecond / median.OperationsPerSecond:0.00} ×",
                Table.Percent(median.Spread),
                Table.Milliseconds(median.P50, median.P99)
            );
        }

        return table;
    }
}
