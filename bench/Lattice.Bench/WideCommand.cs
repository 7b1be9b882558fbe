using System.CommandLine;
using System.Diagnostics;
using Lattice.Bench.Grains;
using Lattice.Bench.Peers.Etcd;
using Lattice.Bench.Peers.Lattices;
using Lattice.Bench.Report;
using Lattice.Bench.Wide;

namespace Lattice.Bench;

/// <summary><c>wide</c>: the time of each feature for one caller, on a small input and on ten times its size, in plain puts.</summary>
internal static class WideCommand
{
    private const int FewestCalls = 3;

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(0.5);

    public static Command Create()
    {
        var only = new Option<string?>("--only") { Description = "Measure only the rows with this text" };
        var binary = BenchOptions.Binary();
        var command = new Command("wide", "Times the features through each interface, at two sizes.") { only, binary };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                var setup = new LatticeSetup(Path.GetFullPath(parsed.GetValue(binary)!), Shards: 1, Verify: true);
                await using var application = new GrainApplication(setup, servesAll: true);
                await application.StartAsync(cancellation);
                LatticePeer nodes = application.Nodes;
                int leader = await nodes.LeaderAsync(silent: 0, cancellation);
                using var http = new HttpClient { BaseAddress = new Uri($"http://{nodes.HttpAddress(leader)}") };
                await using var etcd = new EtcdStoreClient($"http://{nodes.EtcdAddress(leader)}");
                WideCase[] cases =
                [
                    .. new RecordCases(nodes, application.Client, http, etcd).All,
                    .. new GrainCases(application.Services).All,
                ];

                var table = new Table(2, "through", "call", "N", "puts", "with 10 × N");
                string wanted = parsed.GetValue(only) ?? "";
                foreach (
                    WideCase next in cases.Where(next => $"{next.Interface} {next.Feature}".Contains(wanted, StringComparison.Ordinal))
                )
                {
                    double small = await CountPutsAsync(next, next.Size, Put);
                    double large = await CountPutsAsync(next, 10 * next.Size, Put);
                    table.Add(next.Interface, next.Feature, $"{next.Size:N0}", $"{small:N1}", $"{large:N1}");
                    Console.Error.WriteLine($"  {next.Interface}, {next.Feature}: {small:N1}, {large:N1}");
                }

                Console.Write(table);

                Task Put() => application.Client.PutAsync("plain"u8.ToArray(), new byte[256], cancellation: cancellation);
            }
        );
        return command;
    }

    private static async Task<double> CountPutsAsync(WideCase measured, int size, Func<Task> put)
    {
        Func<Task> call = await measured.PrepareAsync($"wide{Guid.NewGuid():N}", size);
        return await TimeAsync(call) / await TimeAsync(put);
    }

    /// <summary>Returns the median time of a call.</summary>
    private static async Task<double> TimeAsync(Func<Task> call)
    {
        List<double> seconds = [];
        for (long began = Stopwatch.GetTimestamp(); seconds.Count < FewestCalls || Stopwatch.GetElapsedTime(began) < Duration; )
        {
            long called = Stopwatch.GetTimestamp();
            await call();
            seconds.Add(Stopwatch.GetElapsedTime(called).TotalSeconds);
        }

        return Median.Middle(seconds);
    }
}
