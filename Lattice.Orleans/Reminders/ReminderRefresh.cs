using System.Reflection;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.Erasures;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Layouts;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Orleans.Reminders;

/// <summary>
/// Lets Orleans read the reminder table every few seconds while another set of silos runs, and once after its end. Orleans alone reads it
/// every five minutes. It would skip the first tick of a reminder that the other set has registered shortly before its end.
/// It does the same during a pause, and once after an erasure.
/// </summary>
internal sealed class ReminderRefresh(
    IServiceProvider services,
    IOptions<LatticeReminderOptions> options,
    IOptions<ClusterOptions> cluster,
    ProviderClients clients,
    ReminderPause pause,
    ILogger<ReminderRefresh> logger
) : Upkeep("the reminders of other sets of silos", ProviderClock.Of(services), logger)
{
    // A large table takes long to read.
    private const int PausePerDuration = 10;

    private static readonly TimeSpan ShortestPause = TimeSpan.FromSeconds(2);

    private bool _wasShared;
    private ErasedData _erased = ErasedData.None;

    protected override async Task<TimeSpan> StepAsync(CancellationToken cancellation)
    {
        bool isShared = await IsSharedAsync(cancellation).ConfigureAwait(false);
        ErasedData erased = clients.Closed.Erased;
        if (!isShared && !_wasShared && !pause.IsPaused && erased.Hashes.IsSubsetOf(_erased.Hashes))
        {
            return Announcer.Interval;
        }

        long began = Time.GetTimestamp();
        await RefreshAsync().WaitAsync(cancellation).ConfigureAwait(false);
        (_wasShared, _erased) = (isShared, erased);
        TimeSpan rest = PausePerDuration * Time.GetElapsedTime(began);
        return rest > ShortestPause ? rest : ShortestPause;
    }

    private async Task<bool> IsSharedAsync(CancellationToken cancellation)
    {
        ILatticeClient lattice = await clients.GetAsync(options.Value).AsTask().WaitAsync(cancellation).ConfigureAwait(false);
        AnnouncedSilo[] silos = await new LayoutRecords(lattice, cluster.Value.ServiceId)
            .ReadSilosAsync(cancellation)
            .ConfigureAwait(false);
        return Array.Exists(silos, silo => silo.Cluster != cluster.Value.ClusterId);
    }

    /// <summary>Calls the method that Orleans' own timer calls, in the context of its service. No public one reads the table.</summary>
    private Task RefreshAsync()
    {
        const string Name = "ReadAndUpdateReminders";
        IReminderService service = services.GetRequiredService<IReminderService>();
        MethodInfo read = service.GetType().GetMethod(Name, BindingFlags.Instance | BindingFlags.NonPublic, Type.EmptyTypes)
            ?? throw new MissingMethodException(service.GetType().FullName, Name);
        var started = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        ((IGrainContext)service).Scheduler.QueueAction(() => started.SetResult(CallAsync()));
        return started.Task.Unwrap();

        async Task CallAsync() => await ((Task)read.Invoke(service, parameters: null)!).ConfigureAwait(false);
    }
}
