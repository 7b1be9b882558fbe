using Lattice.Client;
using Lattice.Orleans.Classes;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Layouts;
using Lattice.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Orleans.Hosting;

/// <summary>
/// Ends the start of a silo whose data belongs to another application, or whose classes do not fit the stored ones. If the cluster does
/// not answer in time, the silo starts, and stops when it learns of that. Its providers use no data before the same checks.
/// </summary>
internal sealed partial class SiloAdmission(IServiceProvider services, ILogger<SiloAdmission> logger)
    : Upkeep("its classes", ProviderClock.Of(services), logger)
{
    private static readonly TimeSpan LongestWaitAtStart = TimeSpan.FromSeconds(5);

    // A restore may take the silo's classes out of the layout.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>A node in this process answers only once the silo is active. Any other silo is refused before it joins.</summary>
    private int StageOfCheck => services.GetService<NodeInProcess>() is null ? ServiceLifecycleStage.RuntimeInitialize - 1 : Stage;

    protected override int StartStage => Stage + 1;

    public override void Participate(ISiloLifecycle observer)
    {
        observer.Subscribe(nameof(SiloAdmission), StageOfCheck, TryCheckAsync);
        base.Participate(observer);
    }

    protected override async Task<TimeSpan> StepAsync(CancellationToken cancellation)
    {
        try
        {
            await CheckAsync(cancellation).ConfigureAwait(false);
        }
        catch (OrleansConfigurationException e)
        {
            LogRefused(e.Message);
            services.GetService<IHostApplicationLifetime>()?.StopApplication();
        }

        return Interval;
    }

    /// <summary>The next version may start right after a restore.</summary>
    protected override Task WithdrawAsync(CancellationToken cancellation) => CheckAsync(cancellation);

    private async Task TryCheckAsync(CancellationToken cancellation)
    {
        // The limit is for the cluster. The silo's own work takes long only on a busy machine, and must not let a refusal pass.
        foreach (ClassRegistry registry in FindRegistries())
        {
            registry.Prepare();
        }

        using var deadline = new CancellationTokenSource(LongestWaitAtStart, Time);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellation, deadline.Token);
        try
        {
            await CheckAsync(waiting.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is LatticeException || (e is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            // The next step repeats it, and logs a failure.
        }
    }

    private async Task CheckAsync(CancellationToken cancellation)
    {
        // A provider gets its client only if the application owns the data.
        foreach (DataProvider provider in services.GetServices<DataProvider>())
        {
            ValueTask<ILatticeClient> admission = services.GetRequiredService<ProviderClients>().GetAsync(provider.Options);
            await admission.AsTask().WaitAsync(cancellation).ConfigureAwait(false);
        }

        foreach (ClassRegistry registry in FindRegistries())
        {
            await registry.RefreshAsync(cancellation).ConfigureAwait(false);
        }
    }

    private ClassRegistry[] FindRegistries() => services.GetService<ClassRegistries>()?.OfSilo() ?? [];

    [LoggerMessage(Level = LogLevel.Critical, Message = "The silo stops. {Reason}")]
    private partial void LogRefused(string reason);
}
