using Lattice.Node.Verifiers;
using Lattice.Silo.Divergences;
using Lattice.Silo.Etcd;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Silo.Hosting;

/// <summary>
/// Rebuilds a diverged node beneath a silo that keeps running. Other nodes answer the application's requests until the new replicas vote.
/// <c>lattice start</c> has no application to keep, and restarts as a whole.
/// </summary>
internal sealed partial class EmbeddedRebuild(IServiceProvider services, TimeProvider time, ILogger<EmbeddedRebuild> logger)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    /// <summary>Completes when the new replicas have started. They catch up afterwards.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        LogRebuilds();
        NodeStorage storage = services.GetRequiredService<NodeStorage>();
        EtcdHost etcd = services.GetRequiredService<EtcdHost>();

        // The keys in its memory come from the diverged state, or have diverged themselves.
        await etcd.StopAsync(stopping).ConfigureAwait(false);
        await storage.CloseAsync(stopping).ConfigureAwait(false);
        AutomaticRebuild rebuild = ActivatorUtilities.CreateInstance<AutomaticRebuild>(services);
        for (string? logged = null; await rebuild.TryClearAsync().ConfigureAwait(false) is { } missing; logged = missing)
        {
            if (missing != logged)
            {
                LogWaits(missing);
            }

            await Task.Delay(Pause, time, stopping).ConfigureAwait(false);
        }

        services.GetRequiredService<RebuildNotice>().Load();
        storage.Reopen();
        await etcd.StartAsync(stopping).ConfigureAwait(false);
    }

    /// <summary>Does what a start does after a cleared divergence: reports it, and trims the archived data.</summary>
    public Task FollowUpAsync(CancellationToken stopping) =>
        Task.WhenAll(RunOnceAsync<ClearedDivergenceReporter>(stopping), RunOnceAsync<DivergentDataCleanup>(stopping));

    private async Task RunOnceAsync<T>(CancellationToken stopping)
        where T : BackgroundService
    {
        using T service = ActivatorUtilities.CreateInstance<T>(services);
        await service.StartAsync(stopping).ConfigureAwait(false);
        await service.ExecuteTask!.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The node rebuilds itself. The application keeps running, and the other nodes answer its requests"
    )]
    private partial void LogRebuilds();

    [LoggerMessage(Level = LogLevel.Error, Message = "{Reason}")]
    private partial void LogWaits(string reason);
}
