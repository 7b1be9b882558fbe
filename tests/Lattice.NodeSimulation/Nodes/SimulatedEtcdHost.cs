using Lattice.Core.Groups;
using Lattice.Etcd;
using Lattice.Etcd.Hosting;
using Lattice.Node.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Lattice.NodeSimulation.Nodes;

/// <summary>The etcd layer without a listener, with frequent checkpoints.</summary>
internal sealed class SimulatedEtcdHost : IEtcdHost, IReplicaLayer
{
    private readonly Lazy<EtcdLayer> _layer;

    public SimulatedEtcdHost(IServiceProvider services, TimeProvider time, ILogger<SimulatedEtcdHost> logger)
    {
        var options = new LayerOptions(QuotaBytes: 1 << 20, KeepRevisions: 20, TimeSpan.FromSeconds(3))
        {
            Time = time,
            CheckpointSlack = 1 << 10,
            DeletionDelay = TimeSpan.FromSeconds(1),
        };
        _layer = new(() => new EtcdLayer(ActivatorUtilities.CreateInstance<EtcdGroup>(services), options, logger));
    }

    public IEtcdCalls Calls => new EtcdCalls(_layer.Value);

    public string Url => "";

    public string? Damage => _layer.IsValueCreated ? _layer.Value.Space.Damage : null;

    // As on a node whose endpoint is off, the first call loads the layer.
    public bool IsLoading => false;

    public Task<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> message) => _layer.Value.AnswerAsync(message);

    public bool IsFull => _layer.IsValueCreated && _layer.Value.Space.State.Alarm != 0;

    public long? BytesOf(Grains.Access.TokenRecord token) => null;

    public bool FlipBit() => _layer.Value.FlipBit();

    public string? Verify() => throw new NotSupportedException("The scrub needs a thread.");
}
