using System.CommandLine;
using System.Text.Json;
using Lattice.Bench.Load;
using Lattice.Bench.Peers;
using Lattice.Bench.Peers.Lattices;
using Lattice.Bench.Report;

namespace Lattice.Bench;

/// <summary><c>balance</c>: measures the writes of clients while a group moves to another node, and while it is split.</summary>
internal static class BalanceCommand
{
    private const int Nodes = 4;

    private static readonly RoundTime Second = new(TimeSpan.FromSeconds(1), TimeSpan.Zero);
    private static readonly TimeSpan Undisturbed = TimeSpan.FromSeconds(15);

    public static Command Create()
    {
        var records = BenchOptions.Positive("--records", "Records of 256 bytes in the group", 500_000);
        var clients = BenchOptions.Positive("--clients", "Number of clients, which write to all records", 64);
        var binary = BenchOptions.Binary();
        var command = new Command("balance", "Measures writes while a group moves to another node, and while it is split.")
        {
            records,
            clients,
            binary,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using var folder = new ScratchFolder();
                var peer = new LatticePeer(
                    folder.Path,
                    new LatticeSetup(Path.GetFullPath(parsed.GetValue(binary)!), 1, Verify: true, Nodes)
                );
                await using var ending = peer.ConfigureAwait(false);
                await peer.StartAsync(cancellation).ConfigureAwait(false);
                var work = new Work("balance", 1, parsed.GetValue(clients), 256, 0, parsed.GetValue(records));
                await RunAsync(peer, work, cancellation).ConfigureAwait(false);
            }
        );
        return command;
    }

    private static async Task RunAsync(LatticePeer peer, Work work, CancellationToken cancellation)
    {
        Task AdminAsync(string arguments) => peer.RunAsync(["admin", .. arguments.Split(' ')], cancellation);
        IStoreClient store = await StoreClients.ConnectAsync(peer.Name, peer.Address, cancellation).ConfigureAwait(false);
        await using var closing = store.ConfigureAwait(false);
        await new Requests(store, work).FillAsync(cancellation).ConfigureAwait(false);
        await AdminAsync("pause-balancing").ConfigureAwait(false);
        await AdminAsync("rebalance --replicas 3 --yes").ConfigureAwait(false);
        JsonElement group = (await peer.StatusAsync(cancellation).ConfigureAwait(false))!
            .Value.GetProperty("placement")
            .GetProperty("groups")[0];
        int[] nodes = [.. group.GetProperty("nodes").EnumerateArray().Select(node => node.GetInt32())];
        int from = nodes.First(node => node != group.GetProperty("leader").GetInt32());
        int to = Enumerable.Range(1, Nodes).Except(nodes).Single();

        var table = new Table(1, "during", "takes s", "writes/s before", "writes/s meanwhile", "share");
        await MeasureAsync(Task.Delay(2 * Undisturbed, cancellation));
        foreach ((string name, string change) in new[] { ("a move", $"move-group 1 --from {from} --to {to}"), ("a split", "split 1") })
        {
            (RoundResult before, _) = await MeasureAsync(Task.Delay(Undisturbed, cancellation));
            (RoundResult during, int seconds) = await MeasureAsync(AdminAsync(change));
            table.Add(
                name,
                $"{seconds}",
                Table.Rate(before.OperationsPerSecond, before.Errors),
                Table.Rate(during.OperationsPerSecond, during.Errors),
                Table.Percent(during.OperationsPerSecond / before.OperationsPerSecond)
            );
        }

        Console.Write(table);

        async Task<(RoundResult, int Seconds)> MeasureAsync(Task during)
        {
            var seconds = new List<Latencies>();
            do
            {
                seconds.Add(await LoadRound.RunAsync(store, work, Second, cancellation).ConfigureAwait(false));
            } while (!during.IsCompleted);

            await during.ConfigureAwait(false);
            return (Latencies.Join(work.Name, peer.Name, [.. seconds], seconds.Count * Second.Measured), seconds.Count);
        }
    }
}
