using Lattice.Orleans.Indexes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Lattice.Orleans.Storage;

/// <summary>Runs the builds and the cleanup of a storage's indexes while the silo is active.</summary>
internal sealed class IndexBuilds(LatticeGrainStorage storage, IServiceProvider services)
    : ILifecycleParticipant<ISiloLifecycle>,
        IDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly ILogger _logger = services.GetRequiredService<ILogger<IndexBuild>>();
    private readonly IndexCleanup _cleanup = ActivatorUtilities.CreateInstance<IndexCleanup>(
        services,
        storage.Name,
        storage.States,
        storage.Indexes
    );
    private readonly IndexMonitor[] _monitors =
    [
        .. storage.Indexes.Select(index => new IndexMonitor(
            index,
            ActivatorUtilities.CreateInstance<IndexSilos>(services, index),
            storage.IsMovingAsync
        )),
    ];

    private Task _running = Task.CompletedTask;

    /// <exception cref="ArgumentException">There is no such index.</exception>
    public IndexMonitor Find(Type state, string index) =>
        Array.Find(_monitors, monitor => monitor.Index.Definition.State == state && monitor.Index.Definition.Name == index)
        ?? throw new ArgumentException(
            $"The storage has no index '{index}' of {state.Name}. Add it to the options of the storage.",
            nameof(index)
        );

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle)
    {
        // Before the silo joins.
        lifecycle.Subscribe(nameof(IndexBuilds), ServiceLifecycleStage.RuntimeInitialize, AnnounceAsync);
        lifecycle.Subscribe(nameof(IndexBuilds), ServiceLifecycleStage.Active, StartAsync, StopAsync);
    }

    /// <summary>A host may be disposed of without a stop.</summary>
    public void Dispose() => _stop.Cancel();

    private Task AnnounceAsync(CancellationToken cancellation) =>
        Task.WhenAll(_monitors.Select(monitor => monitor.Silos.AnnounceAsync(cancellation)));

    private Task StartAsync(CancellationToken cancellation)
    {
        _running = Task.Run(RunAsync, CancellationToken.None);
        return Task.CompletedTask;
    }

    /// <summary>The loops log their failures, and end only with the cancellation.</summary>
    private async Task RunAsync()
    {
        IEnumerable<Task> builds = _monitors.Select(monitor => new IndexBuild(monitor, _logger).RunAsync(_stop.Token));
        await Task.WhenAll([_cleanup.RunAsync(_stop.Token), .. builds]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _cleanup.FinishAsync().ConfigureAwait(false);
    }

    private async Task StopAsync(CancellationToken cancellation)
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
