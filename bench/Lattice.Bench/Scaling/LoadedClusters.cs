using Lattice.Bench.Load;
using Lattice.Bench.Peers;
using Lattice.Bench.Peers.Lattices;
using Lattice.Bench.Report;

namespace Lattice.Bench.Scaling;

/// <summary>Several clusters that get the same load in turn, so that a change of the machine's speed affects all of them.</summary>
internal sealed class LoadedClusters : IAsyncDisposable
{
    private readonly ScratchFolder _folder = new();
    private readonly List<LatticePeer> _peers = [];
    private readonly Dictionary<LatticePeer, IStoreClient> _clients = [];

    /// <summary>Adds a cluster that does not run yet.</summary>
    public LatticePeer Add(string name, LatticeSetup setup)
    {
        _peers.Add(new LatticePeer(Path.Combine(_folder.Path, $"{_peers.Count}"), setup) { Label = name });
        return _peers[^1];
    }

    /// <summary>Starts a cluster, fills it, and warms it up with all workloads.</summary>
    public async Task StartAsync(LatticePeer peer, Work[] works, TimeSpan warmUp, CancellationToken cancellation)
    {
        await peer.StartAsync(cancellation);
        IStoreClient client = _clients[peer] = await StoreClients.ConnectAsync(peer.Name, peer.Address, cancellation);
        await new Requests(client, Work.Mixed).FillAsync(cancellation);
        foreach (Work work in works)
        {
            await LoadRound.RunAsync(client, work, new RoundTime(warmUp / works.Length, TimeSpan.Zero), cancellation);
        }
    }

    /// <summary>Returns the medians of all clusters, in the order in which they were added.</summary>
    public async Task<List<Median>> MeasureAsync(Work work, RoundTime time, int rounds, CancellationToken cancellation)
    {
        List<RoundResult> results = [];
        for (int round = 0; round < rounds; round++)
        {
            foreach (LatticePeer peer in _peers)
            {
                results.Add(await MeasureAsync(peer, work, time, cancellation) with { Peer = peer.Label });
            }
        }

        return Median.Of(results);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable part in _clients.Values.Concat<IAsyncDisposable>(_peers))
        {
            await part.DisposeAsync();
        }

        _folder.Dispose();
    }

    private async Task<RoundResult> MeasureAsync(LatticePeer peer, Work work, RoundTime time, CancellationToken cancellation) =>
        work.Processes > 1
            // New processes need longer to warm up.
            ? await ClientProcesses.RunAsync(peer, work, time with { WarmUp = 5 * time.WarmUp }, () => { }, cancellation)
            : Latencies.Join(work.Name, peer.Name, [await LoadRound.RunAsync(_clients[peer], work, time, cancellation)], time.Measured);
}
