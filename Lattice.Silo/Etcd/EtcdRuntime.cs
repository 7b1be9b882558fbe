using System.Net;
using System.Net.Security;
using System.Runtime.CompilerServices;
using Lattice.Core.Telemetry;
using Lattice.Etcd;
using Lattice.Etcd.Hosting;
using Lattice.Etcd.Transport;
using Lattice.Grains.Access;
using Lattice.Node.Hosting;
using Lattice.Silo.Configuration;
using Lattice.Silo.Connections;
using Lattice.Silo.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Lattice.Silo.Etcd;

/// <summary>The loaded etcd layer and its listener. Inlining a member into <see cref="EtcdHost"/> would load them on every node.</summary>
internal sealed class EtcdRuntime : IAsyncDisposable
{
    private readonly NodeSettings _settings;
    private readonly IServiceProvider _services;
    private readonly ILogger _logger;
    private readonly EtcdLayer _layer;

    // Its own, so that the metrics end with the layer: a rebuild loads another one.
    private readonly LatticeMeter _meter = new();
    private EtcdServer? _server;

    [MethodImpl(MethodImplOptions.NoInlining)]
    public EtcdRuntime(NodeSettings settings, IServiceProvider services)
    {
        (_settings, _services, _logger) = (settings, services, services.GetRequiredService<ILogger<EtcdHost>>());
        var options = new LayerOptions(settings.Etcd.QuotaBytes, settings.Etcd.KeepRevisions, settings.Etcd.RequestTimeout)
        {
            KeepTime = settings.Etcd.KeepTime,
            MaxOperations = settings.Etcd.MaxOperations,
            MaxRequestBytes = settings.Etcd.MaxRequestKb << 10,
        };
        _layer = new EtcdLayer(ActivatorUtilities.CreateInstance<EtcdGroup>(services), options, _logger);
        _layer.AddMetrics(_meter);
        Calls = new EtcdCalls(_layer);
    }

    public IEtcdCalls Calls { get; }

    public bool IsLoading
    {
        [MethodImpl(MethodImplOptions.NoInlining)]
        get => _layer.IsLoading;
    }

    public string? Damage
    {
        [MethodImpl(MethodImplOptions.NoInlining)]
        get => _layer.Space.Damage;
    }

    public bool IsFull
    {
        [MethodImpl(MethodImplOptions.NoInlining)]
        // Without the lock, so that a long read does not delay the status.
        get => _layer.Space.Store.Committed.Alarm != 0;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public long? BytesOf(TokenRecord token) =>
        !_layer.IsLoading && SpaceShares.Of(token) is { } share ? _layer.Space.Read(store => store.BytesOf(share)) : null;

    [MethodImpl(MethodImplOptions.NoInlining)]
    public Task<string?> VerifyAsync() => _layer.VerifyAsync();

    [MethodImpl(MethodImplOptions.NoInlining)]
    public bool FlipBit() => _layer.FlipBit();

    [MethodImpl(MethodImplOptions.NoInlining)]
    public Task<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> message) => _layer.AnswerAsync(message);

    [MethodImpl(MethodImplOptions.NoInlining)]
    public async Task ListenAsync(CancellationToken cancellation)
    {
        (string host, int port) = HostPort.Parse(_settings.Etcd.Address);
        var address = new IPEndPoint(HostAddress.Resolve(host, cancellation: cancellation), port);
        _server = new EtcdServer(
            _layer,
            ActivatorUtilities.CreateInstance<EtcdAdministration>(_services),
            address,
            Guard,
            PacedSockets.Create
        );
        await _server.StartAsync(cancellation).ConfigureAwait(false);
        _logger.LogInformation("Serving etcd's API at {Address}", address);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
        {
            await _server.DisposeAsync().ConfigureAwait(false);
        }

        _meter.Dispose();
        await _layer.DisposeAsync().ConfigureAwait(false);
    }

    private void Guard(IConnectionBuilder connections) =>
        ClientListener.Guard(
            connections,
            _services,
            NodePort.Clients,
            "a connection to the etcd endpoint",
            [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11]
        );
}
