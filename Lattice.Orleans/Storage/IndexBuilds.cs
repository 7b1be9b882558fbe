using Lattice.Orleans.Indexes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Lattice.Orleans.Storage;

/// <summary>Runs the builds of a storage's indexes while the silo is active.</summary>
internal sealed class IndexBuilds(LatticeGrainStorage storage, IServiceProvider services)
    : ILifecycleParticipant<ISiloLifecycle>,
        IDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly IndexBuild[] _builds =
    [
        .. storage.Indexes.Select(index => new IndexBuild(
            index,
            services.GetRequiredService<ILocalSiloDetails>(),
            services.GetRequiredService<IClusterMembershipService>(),
            services.GetRequiredService<ILogger<IndexBuild>>()
        )),
    ];

    private Task _running = Task.CompletedTask;

    /// <exception cref="ArgumentException">There is no such index.</exception>
    public IndexBuild Find(Type state, string index) =>
        Array.Find(_builds, build => build.Index.Definition.State == state && build.Index.Definition.Name == index)
        ?? throw new ArgumentException(
            $"The storage has no index '{index}' of {state.Name}. Declare it with Index<{state.Name}>.",
            nameof(index)
        );

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle)
    {
        if (_builds.Length > 0)
        {
            // Before the silo joins.
            lifecycle.Subscribe(nameof(IndexBuilds), ServiceLifecycleStage.RuntimeInitialize, AnnounceAsync);
            lifecycle.Subscribe(nameof(IndexBuilds), ServiceLifecycleStage.Active, StartAsync, StopAsync);
        }
    }

    public void Dispose() => _stop.Dispose();

    private async Task AnnounceAsync(CancellationToken cancellation)
    {
        foreach (IndexBuild build in _builds)
        {
            _ = storage.States.KindsOf(build.Index.Definition.State);
            await build.AnnounceAsync(cancellation).ConfigureAwait(false);
        }
    }

    private Task StartAsync(CancellationToken cancellation)
    {
        _running = Task.WhenAll(_builds.Select(build => Task.Run(() => build.RunAsync(_stop.Token), CancellationToken.None)));
        return Task.CompletedTask;
    }

    private async Task StopAsync(CancellationToken cancellation)
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
