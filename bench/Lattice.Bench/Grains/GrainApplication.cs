using Lattice.Bench.Peers;
using Lattice.Bench.Peers.Lattices;
using Lattice.Client;
using Lattice.Orleans;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Bench.Grains;

/// <summary>A cluster of three processes, and a silo in this process whose grains store their states there.</summary>
internal sealed class GrainApplication : IAsyncDisposable
{
    private static readonly GrainIndex<Item, long> LocalOwner = new("owner", item => item.Owner) { IsLocal = true };

    private readonly ScratchFolder _folder = new();
    private readonly LatticePeer _nodes;
    private LatticeClient? _client;
    private IHost? _silo;

    /// <param name="setup">The nodes.</param>
    /// <param name="servesAll">Whether they serve HTTP and etcd's API too.</param>
    public GrainApplication(LatticeSetup setup, bool servesAll = false) =>
        _nodes = new LatticePeer(_folder.Path, setup) { ServesHttp = servesAll, ServesEtcd = servesAll };

    public LatticePeer Nodes => _nodes;

    public LatticeClient Client => _client!;

    public IServiceProvider Services => _silo!.Services;

    public IGrainFactory Grains => Services.GetRequiredService<IGrainFactory>();

    public async Task StartAsync(CancellationToken cancellation)
    {
        await _nodes.StartAsync(cancellation);
        _client = await LatticeClient.ConnectAsync(LatticeStoreClient.Options(_nodes.Address), cancellation);
        _silo = CreateSilo(_client);
        await _silo.StartAsync(cancellation);
    }

    public async ValueTask DisposeAsync()
    {
        if (_silo is not null)
        {
            await _silo.StopAsync();
            _silo.Dispose();
        }

        if (_client is not null)
        {
            await _client.DisposeAsync();
        }

        await _nodes.DisposeAsync();
        _folder.Dispose();
    }

    private static IHost CreateSilo(LatticeClient client)
    {
        int[] ports = LocalProcesses.FreePorts(2);
        HostApplicationBuilder builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton(client);
        builder.UseOrleans(silo =>
            silo.UseLocalhostClustering(ports[0], ports[1])
                .AddLatticeGrainStorage("plain")
                .AddLatticeGrainStorage("compressed", o => o.Compress = true)
                .AddLatticeGrainStorage("indexed", o => o.Index<Item>("owner", item => item.Owner))
                .AddLatticeGrainStorage("local", o => o.AddIndex(LocalOwner))
                .AddLatticeGrainStorage("PubSubStore")
                .AddLatticeStreams("relayed", o => o.RelaysOutboxEvents = true)
                .AddLatticeStreams("events")
                .AddLatticeLogConsistencyProviderAsDefault()
        );
        return builder.Build();
    }
}
