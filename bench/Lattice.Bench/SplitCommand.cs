using System.CommandLine;
using System.Diagnostics;
using Lattice.Bench.Load;
using Lattice.Bench.Peers;
using Lattice.Bench.Peers.Lattices;
using Lattice.Bench.Report;

namespace Lattice.Bench;

/// <summary><c>split</c>: measures how long the split of a group takes in a cluster without clients.</summary>
internal static class SplitCommand
{
    public static Command Create()
    {
        var records = BenchOptions.Positive("--records", "Records of 256 bytes in the group", 500_000);
        var binary = BenchOptions.Binary();
        var other = new Option<string?>("--other") { Description = "Another binary, which is measured afterwards" };
        var command = new Command("split", "Measures how long the split of a group takes in a cluster without clients.")
        {
            records,
            binary,
            other,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                var table = new Table(1, "binary", "split takes s", "moved records/s");
                foreach (string path in new[] { parsed.GetValue(binary), parsed.GetValue(other) }.OfType<string>())
                {
                    TimeSpan took = await MeasureAsync(Path.GetFullPath(path), parsed.GetValue(records), cancellation);
                    table.Add(path, $"{took.TotalSeconds:0.0}", $"{parsed.GetValue(records) / 2 / took.TotalSeconds:N0}");
                }

                Console.Write(table);
            }
        );
        return command;
    }

    private static async Task<TimeSpan> MeasureAsync(string binary, int records, CancellationToken cancellation)
    {
        using var folder = new ScratchFolder();
        await using var peer = new LatticePeer(folder.Path, new LatticeSetup(binary, 1, Verify: true));
        await peer.StartAsync(cancellation);
        await using (IStoreClient store = await StoreClients.ConnectAsync(peer.Name, peer.Address, cancellation))
        {
            await new Requests(store, new Work("split", 1, 64, 256, 0, records)).FillAsync(cancellation);
        }

        long began = Stopwatch.GetTimestamp();
        await peer.RunAsync(["admin", "split", "1"], cancellation);
        return Stopwatch.GetElapsedTime(began);
    }
}
