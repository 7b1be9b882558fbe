using Lattice.Client;
using Lattice.Orleans.Classes;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Layouts;
using Lattice.Orleans.Storage;
using Lattice.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Storage;

namespace Lattice.Orleans.Hosting;

/// <summary>
/// Ends the start of a silo whose data belongs to another application, or whose classes do not fit the stored ones. If the cluster does
/// not answer in time, the silo starts, and stops when it learns of that. Its grains get no state before the same checks.
/// </summary>
internal sealed partial class SiloAdmission(IServiceProvider services, ILogger<SiloAdmission> logger)
    : Upkeep("its classes", ProviderClock.Of(services), logger)
{
    private static readonly TimeSpan LongestWaitAtStart = TimeSpan.FromSeconds(5);

    // A restore may take the silo's classes out of the layout.
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private bool _isAdmitted;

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
        foreach (DataProvider provider in _isAdmitted ? [] : services.GetServices<DataProvider>())
        {
            ValueTask<ILatticeClient> connecting = services.GetRequiredService<ProviderClients>().GetAsync(provider.Options);
            ILatticeClient lattice = await connecting.AsTask().WaitAsync(cancellation).ConfigureAwait(false);
            await services.GetRequiredService<ServiceOwner>().RequireAsync(lattice, cancellation).ConfigureAwait(false);
        }

        _isAdmitted = true;
        foreach (ClassRegistry registry in FindRegistries())
        {
            await registry.RefreshAsync(cancellation).ConfigureAwait(false);
        }
    }

    private IEnumerable<ClassRegistry> FindRegistries() =>
        services
            .GetServices<DataProvider>()
            .Where(provider => provider.Options is IStorageProviderSerializerOptions)
            .Select(provider => services.GetRequiredService<ClassRegistries>().Of(provider.Options))
            .Distinct();

    [LoggerMessage(Level = LogLevel.Critical, Message = "The silo stops. {Reason}")]
    private partial void LogRefused(string reason);
}
