using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.Connections;
using Lattice.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Orleans.Hosting;

/// <summary>
/// Ends the start of a silo that may not read its reminders. Orleans would repeat that read forever, and let each call that registers a
/// reminder time out.
/// </summary>
internal sealed class ReminderGrantCheck(IServiceProvider services) : ILifecycleParticipant<ISiloLifecycle>
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(2);

    public void Participate(ISiloLifecycle observer)
    {
        // A node in this process accepts clients only once its silo is active.
        if (services.GetService<NodeInProcess>() is not null)
        {
            return;
        }

        foreach (DataProvider table in services.GetServices<DataProvider>().Where(provider => provider.Options is LatticeReminderOptions))
        {
            observer.Subscribe(nameof(ReminderGrantCheck), ServiceLifecycleStage.RuntimeInitialize, stop => CheckAsync(table, stop));
        }
    }

    private async Task CheckAsync(DataProvider table, CancellationToken cancellation)
    {
        try
        {
            await ReadAsync(table, cancellation).WaitAsync(LongestWait, ProviderClock.Of(services), cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (!Failures.IsPermanent(e))
        {
            // The silo starts while the cluster is unreachable, and Orleans reads the reminders later.
        }
    }

    private async Task ReadAsync(DataProvider table, CancellationToken cancellation)
    {
        string service = services.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId;
        ILatticeClient lattice = await services.GetRequiredService<ProviderClients>().GetAsync(table.Options).ConfigureAwait(false);
        await lattice.GetAsync(RecordKey.Prefix(service, Folders.Reminders), cancellation: cancellation).ConfigureAwait(false);
    }
}
