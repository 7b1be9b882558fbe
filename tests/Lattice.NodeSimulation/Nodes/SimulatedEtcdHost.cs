using Lattice.Core.Groups;
using Lattice.Etcd;
using Lattice.Etcd.Hosting;
using Lattice.Grains.Access;
using Lattice.Node.Hosting;
using Lattice.Protocol.Calls;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Lattice.NodeSimulation.Nodes;

/// <summary>The etcd layer with frequent checkpoints. As on a node whose endpoint is off, the first call loads it.</summary>
internal sealed class SimulatedEtcdHost(IServiceProvider services, TimeProvider time, ILogger<SimulatedEtcdHost> logger)
    : IEtcdHost,
        IEtcdCalls,
        IReplicaLayer,
        IRebuildParticipant
{
    private readonly LayerOptions _options = new(QuotaBytes: 1 << 20, KeepRevisions: 20, TimeSpan.FromSeconds(3))
    {
        Time = time,
        CheckpointSlack = 1 << 10,
        DeletionDelay = TimeSpan.FromSeconds(1),
    };

    private EtcdLayer? _layer;
    private bool _isClosed;

    public string Url => "";

    public string? Damage => _layer?.Space.Damage;

    public bool IsLoading => false;

    public bool IsFull => _layer is not null && _layer.Space.State.Alarm != 0;

    private EtcdLayer Layer =>
        _isClosed
            ? throw new SiloUnavailableException("The node is starting or stopping.")
            : _layer ??= new EtcdLayer(ActivatorUtilities.CreateInstance<EtcdGroup>(services), _options, logger);

    public Task<EtcdResult> ReadAsync(EtcdRead read) => new EtcdCalls(Layer).ReadAsync(read);

    public Task<EtcdResult> WriteAsync(EtcdWrite write, TokenRecord? bearer = null) => new EtcdCalls(Layer).WriteAsync(write, bearer);

    public Task<EtcdResult> CompactAsync(long revision) => new EtcdCalls(Layer).CompactAsync(revision);

    public Task<EtcdResult> ImportAsync(EtcdImport import) => new EtcdCalls(Layer).ImportAsync(import);

    public Task<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> message) =>
        _isClosed ? Task.FromResult(ReadOnlyMemory<byte>.Empty) : Layer.AnswerAsync(message);

    public long? BytesOf(TokenRecord token) => null;

    public bool FlipBit() => Layer.FlipBit();

    public string? Verify() => throw new NotSupportedException("The scrub needs a thread.");

    public async Task BeforeCloseAsync(CancellationToken stopping)
    {
        (EtcdLayer? layer, _layer, _isClosed) = (_layer, null, true);
        await (layer?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    public Task AfterReopenAsync(CancellationToken stopping)
    {
        _isClosed = false;
        return Task.CompletedTask;
    }
}
