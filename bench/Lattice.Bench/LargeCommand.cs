using System.CommandLine;
using Lattice.Bench.Large;
using Lattice.Bench.Load;
using Lattice.Bench.Peers;
using Lattice.Bench.Peers.Etcd;
using Lattice.Bench.Peers.Lattices;
using Lattice.Bench.Report;

namespace Lattice.Bench;

/// <summary><c>large</c>: compares each store with itself before and after it gets more records than its caches hold.</summary>
internal static class LargeCommand
{
    public static Command Create()
    {
        string[] stores = [LatticePeer.PeerName, LatticePeer.OtherName, EtcdPeer.PeerName];
        var peers = new Option<string>("--peers")
        {
            Description = $"Peers, comma-separated: {string.Join(", ", stores)}",
            DefaultValueFactory = _ => "lattice,etcd",
        };
        peers.AcceptWords(stores);
        var records = BenchOptions.Positive("--records", "Records of 256 bytes", 2_500_000);
        var memory = new Option<int>("--memory-mb") { Description = "memory_mb of Lattice's nodes; by default that of a node" };
        var seconds = BenchOptions.Positive("--seconds", "Seconds of each load; enough for the writes to cause a compaction", 30);
        var firstWarmUp = BenchOptions.FirstWarmUp();
        var split = new Option<bool>("--split") { Description = "At the end, write a snapshot file and split the group, without clients" };
        var binary = BenchOptions.Binary();
        var other = new Option<string?>("--other") { Description = $"Binary of the peer {LatticePeer.OtherName}; by default the same" };
        var command = new Command("large", "Fills one store after the other, and compares its rates with those on 10,000 records.")
        {
            peers,
            records,
            memory,
            seconds,
            firstWarmUp,
            split,
            binary,
            other,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                var time = new RoundTime(
                    TimeSpan.FromSeconds(parsed.GetValue(seconds)),
                    TimeSpan.FromSeconds(1),
                    TimeSpan.FromSeconds(parsed.GetValue(firstWarmUp))
                );
                Table table = LargeResult.NewTable();
                foreach (string name in BenchOptions.Words(parsed.GetValue(peers)))
                {
                    string path = (name == LatticePeer.OtherName ? parsed.GetValue(other) : null) ?? parsed.GetValue(binary)!;
                    var setup = new LatticeSetup(Path.GetFullPath(path), Shards: 1, Verify: true) { MemoryMb = parsed.GetValue(memory) };
                    using var folder = new ScratchFolder();
                    await using var peer = (ILocalPeer)StoreClients.Create(name, folder.Path, setup);
                    await peer.StartAsync(cancellation);
                    await using IStoreClient store = await StoreClients.ConnectAsync(name, peer.Address, cancellation);
                    var run = new LargeRun(peer, store, time, cancellation);
                    table.Add((await run.MeasureAsync(parsed.GetValue(records), parsed.GetValue(split))).ToRow());
                }

                Console.Write(table);
            }
        );
        return command;
    }
}
