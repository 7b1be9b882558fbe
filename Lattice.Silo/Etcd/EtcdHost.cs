using System.Net;
using Lattice.Core.Groups;
using Lattice.Core.Hosting;
using Lattice.Embedded.Configuration;
using Lattice.Grains.Access;
using Lattice.Node.Hosting;
using Lattice.Node.Settings;
using Lattice.Protocol.Calls;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.Hosting;

namespace Lattice.Silo.Etcd;

/// <summary>
/// Starts the etcd layer if this node has the endpoint, or when another node or a client needs it. This class uses no type of the
/// layer, so until then neither its assembly nor gRPC is loaded.
/// </summary>
internal sealed class EtcdHost(NodeSettings settings, ReplicaHost replicas, IServiceProvider services)
    : IEtcdHost,
        IEtcdCalls,
        IReplicaLayer,
        IRebuildParticipant,
        IHostedService,
        IAsyncDisposable
{
    private readonly Lock _lock = new();
    private EtcdRuntime? _runtime;
    private Task _lastChange = Task.CompletedTask;
    private bool _isHosted;
    private bool _isDataClosed;
    private bool _isRunning;

    public string Url
    {
        get
        {
            if (settings.Etcd.Address.Length == 0)
            {
                return "";
            }

            (string host, int port) = HostPort.Parse(settings.Etcd.Address);
            bool isAny = IPAddress.TryParse(host, out IPAddress? ip) && SettingsRules.IsUnspecified(ip);
            string scheme = settings.Security.Tls is null ? "http" : "https";
            return $"{scheme}://{HostPort.Format(isAny ? HostPort.Parse(settings.Self.Address).Host : host, port)}";
        }
    }

    /// <summary>Whether the node has the endpoint, and its keys are not in memory yet.</summary>
    public bool IsLoading => settings.Etcd.Address.Length > 0 && _runtime?.IsLoading != false;

    public string? Damage => _runtime?.Damage;

    public bool IsFull => _runtime?.IsFull == true;

    private IEtcdCalls Calls => Load()?.Calls ?? throw new SiloUnavailableException("The node is starting or stopping.");

    public Task<EtcdResult> ReadAsync(EtcdRead read) => Task.Run(() => Calls.ReadAsync(read));

    public Task<EtcdResult> WriteAsync(EtcdWrite write, TokenRecord? bearer = null) => Task.Run(() => Calls.WriteAsync(write, bearer));

    public Task<EtcdResult> CompactAsync(long revision) => Task.Run(() => Calls.CompactAsync(revision));

    public Task<EtcdResult> ImportAsync(EtcdImport import) => Task.Run(() => Calls.ImportAsync(import));

    public long? BytesOf(TokenRecord token) => _runtime?.BytesOf(token);

    public bool FlipBit() => _runtime?.FlipBit() == true;

    // Leaves the scheduler of the calling grain service, which is single-threaded.
    public Task<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> message) =>
        Task.Run(() => Load()?.AnswerAsync(message) ?? Task.FromResult(ReadOnlyMemory<byte>.Empty));

    public Task StartAsync(CancellationToken cancellationToken) => ChangeAsync(() => _isHosted = true, cancellationToken);

    string? IReplicaLayer.Verify() => _runtime?.VerifyAsync().GetAwaiter().GetResult();

    public Task StopAsync(CancellationToken cancellationToken) => DisposeAsync().AsTask();

    // The keys in memory come from a state that is replaced, or have diverged themselves.
    public Task BeforeCloseAsync(CancellationToken stopping) => ChangeAsync(() => _isDataClosed = true, stopping);

    public Task AfterReopenAsync(CancellationToken stopping) => ChangeAsync(() => _isDataClosed = false, stopping);

    public ValueTask DisposeAsync() => new(ChangeAsync(() => _isHosted = false, CancellationToken.None));

    /// <summary>The layer runs while the host does and the data is open. A node may open its data again while its host starts.</summary>
    private async Task ChangeAsync(Action change, CancellationToken cancellation)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref _lastChange, done.Task).ConfigureAwait(false);
        try
        {
            change();
            await (_isHosted && !_isDataClosed ? RunAsync(cancellation) : UnloadAsync()).ConfigureAwait(false);
        }
        finally
        {
            done.SetResult();
        }
    }

    private Task RunAsync(CancellationToken cancellation)
    {
        _isRunning = true;
        replicas.Layer = this;
        return settings.Etcd.Address.Length > 0 ? Load()!.ListenAsync(cancellation) : Task.CompletedTask;
    }

    private async Task UnloadAsync()
    {
        EtcdRuntime? runtime;
        lock (_lock)
        {
            (runtime, _runtime, _isRunning) = (_runtime, null, false);
        }

        if (runtime is not null)
        {
            await runtime.DisposeAsync().ConfigureAwait(false);
        }
    }

    private EtcdRuntime? Load()
    {
        lock (_lock)
        {
            return _isRunning ? _runtime ??= new EtcdRuntime(settings, services) : null;
        }
    }
}
