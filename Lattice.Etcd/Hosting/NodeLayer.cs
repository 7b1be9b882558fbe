using System.Net;
using Lattice.Core.Telemetry;
using Lattice.Etcd.Transport;
using Lattice.Protocol.Calls;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Lattice.Etcd.Hosting;

/// <summary>The etcd layer on a node, and its listener. This is the entry of the project for a host.</summary>
public sealed class NodeLayer : IEtcdCalls, IAsyncDisposable
{
    private readonly IServiceProvider _node;
    private readonly EtcdLayer _layer;
    private readonly EtcdCalls _calls;

    // Its own, so that the metrics end with the layer: a rebuild loads another one.
    private readonly LatticeMeter _meter = new();
    private EtcdServer? _server;

    /// <summary>Begins to load the keys.</summary>
    /// <param name="node">Services of the node.</param>
    public NodeLayer(EtcdSettings settings, IServiceProvider node, ILogger logger)
    {
        var options = new LayerOptions(settings.QuotaBytes, settings.KeepRevisions, settings.RequestTimeout)
        {
            KeepTime = settings.KeepTime,
            MaxOperations = settings.MaxOperations,
            MaxRequestBytes = settings.MaxRequestKb << 10,
        };
        _node = node;
        _layer = new EtcdLayer(ActivatorUtilities.CreateInstance<EtcdGroup>(node), options, logger);
        _layer.AddMetrics(_meter);
        _calls = new EtcdCalls(_layer);
    }

    public bool IsLoading => _layer.IsLoading;

    /// <inheritdoc cref="Node.Hosting.IEtcdHost.Damage"/>
    public string? Damage => _layer.Space.Damage;

    /// <summary>Whether the key space has the alarm NOSPACE. It takes no lock, so that a long read does not delay the status.</summary>
    public bool IsFull => _layer.Space.Store.Committed.Alarm != 0;

    /// <inheritdoc cref="Node.Hosting.IEtcdHost.BytesOf"/>
    public long? BytesOf(TokenRecord token) =>
        !_layer.IsLoading && SpaceShares.Of(token) is { } share ? _layer.Space.Read(store => store.BytesOf(share)) : null;

    /// <inheritdoc cref="EtcdLayer.VerifyAsync"/>
    public Task<string?> VerifyAsync() => _layer.VerifyAsync();

    /// <inheritdoc cref="Node.Hosting.IEtcdHost.FlipBit"/>
    public bool FlipBit() => _layer.FlipBit();

    /// <summary>Answers a message of another node to the sequencer.</summary>
    public Task<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> message) => _layer.AnswerAsync(message);

    public Task ListenAsync(IPEndPoint address, IEtcdPort port, CancellationToken cancellation)
    {
        EtcdAdministration administration = ActivatorUtilities.CreateInstance<EtcdAdministration>(_node, port);
        _server = new EtcdServer(_layer, administration, address, port.Guard, port.CreateTransport, port.AdmitAsync);
        return _server.StartAsync(cancellation);
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
        {
            await _server.DisposeAsync().ConfigureAwait(false);
        }

        _meter.Dispose();
        await _layer.DisposeAsync().ConfigureAwait(false);
    }

    Task<EtcdResult> IEtcdCalls.ReadAsync(EtcdRead read) => _calls.ReadAsync(read);

    Task<EtcdResult> IEtcdCalls.WriteAsync(EtcdWrite write, TokenRecord? bearer) => _calls.WriteAsync(write, bearer);

    Task<EtcdResult> IEtcdCalls.CompactAsync(long revision) => _calls.CompactAsync(revision);

    Task<EtcdResult> IEtcdCalls.ImportAsync(EtcdImport import) => _calls.ImportAsync(import);
}
