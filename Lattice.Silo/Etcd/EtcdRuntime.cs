using System.Net;
using System.Runtime.CompilerServices;
using Lattice.Embedded.Connections;
using Lattice.Etcd.Hosting;
using Lattice.Grains.Access;
using Lattice.Node.Settings;
using Lattice.Protocol.Calls;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Lattice.Silo.Etcd;

/// <summary>The loaded etcd layer and its listener. Inlining a member into <see cref="EtcdHost"/> would load them on every node.</summary>
internal sealed class EtcdRuntime : IAsyncDisposable
{
    private readonly NodeSettings _settings;
    private readonly IServiceProvider _services;
    private readonly ILogger _logger;
    private readonly NodeLayer _layer;

    [MethodImpl(MethodImplOptions.NoInlining)]
    public EtcdRuntime(NodeSettings settings, IServiceProvider services)
    {
        (_settings, _services, _logger) = (settings, services, services.GetRequiredService<ILogger<EtcdHost>>());
        _layer = new NodeLayer(settings.Etcd, services, _logger);
        Calls = _layer;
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
        get => _layer.Damage;
    }

    public bool IsFull
    {
        [MethodImpl(MethodImplOptions.NoInlining)]
        get => _layer.IsFull;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public long? BytesOf(TokenRecord token) => _layer.BytesOf(token);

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
        await _layer.ListenAsync(address, new EtcdPort(_services), cancellation).ConfigureAwait(false);
        _logger.LogInformation("Serving etcd's API at {Address}", address);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public ValueTask DisposeAsync() => _layer.DisposeAsync();
}
