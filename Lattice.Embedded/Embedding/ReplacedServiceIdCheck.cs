using Lattice.Client;
using Lattice.Client.Core.Applications;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Embedded.Embedding;

/// <summary>
/// A configuration file gives the silo the cluster's name as its service id. If the application has stored its states with the id that it
/// had before, they would all look empty. The silo then does not start.
/// </summary>
internal sealed partial class ReplacedServiceIdCheck(string replaced, string present, LatticeClient? client, ILogger logger)
    : ILifecycleParticipant<ISiloLifecycle>
{
    /// <summary>
    /// A node has to start without a majority too. Only an application that has set an id waits for the whole timeout of its client.
    /// </summary>
    private TimeSpan LongestWait => replaced == ClusterOptions.DefaultServiceId ? TimeSpan.FromSeconds(5) : Timeout.InfiniteTimeSpan;

    /// <summary>Call this before the file's settings are applied.</summary>
    public static void AddTo(IServiceCollection services, string clusterName)
    {
        string before = ClusterOptions.DefaultServiceId;
        services.Configure<ClusterOptions>(options => before = options.ServiceId);
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provided =>
        {
            // The application may set its id again after the file.
            string present = provided.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId;
            ILogger logger = provided.GetRequiredService<ILogger<ReplacedServiceIdCheck>>();
            return new ReplacedServiceIdCheck(
                present == clusterName ? before : present,
                present,
                provided.GetService<LatticeClient>(),
                logger
            );
        });
    }

    /// <summary>The node accepts clients from the stage <c>Active</c> on.</summary>
    public void Participate(ISiloLifecycle observer)
    {
        if (replaced != present)
        {
            observer.Subscribe(nameof(ReplacedServiceIdCheck), ServiceLifecycleStage.Active + 1, CheckAsync);
        }
    }

    private async Task CheckAsync(CancellationToken cancellation)
    {
        bool? hasFormerStates = await HasStatesAsync(replaced, cancellation).ConfigureAwait(false);
        if (hasFormerStates == true && await HasStatesAsync(present, cancellation).ConfigureAwait(false) == false)
        {
            throw new OrleansConfigurationException(
                $"The configuration file of AddLattice replaces the ServiceId '{replaced}' with '{present}', but the cluster has states "
                    + $"only for '{replaced}'. To keep them, set ClusterOptions.ServiceId to '{replaced}' after the call of AddLattice. To "
                    + $"begin without states, set it to '{present}' before that call."
            );
        }

        if (hasFormerStates == true || replaced != ClusterOptions.DefaultServiceId)
        {
            LogReplaced(replaced, present);
        }
    }

    /// <summary>Returns null if that cannot be found out now.</summary>
    private async Task<bool?> HasStatesAsync(string service, CancellationToken cancellation)
    {
        if (client is null)
        {
            return null;
        }

        try
        {
            IEnumerable<Task<RecordPage>> firstRecords = ((string[])[Folders.States, Folders.Journals, Folders.Transactions]).Select(
                folder => client.ScanPageAsync(KeyRange.Prefix(RecordKey.Prefix(service, folder)), limit: 1, cancellation: cancellation)
            );
            RecordPage[] pages = await Task.WhenAll(firstRecords).WaitAsync(LongestWait, cancellation).ConfigureAwait(false);
            return Array.Exists(pages, page => page.Records.Count > 0);
        }
        catch (Exception e) when (e is LatticeException or TimeoutException)
        {
            return null;
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The configuration file of AddLattice replaces the ServiceId '{Replaced}' with '{Present}'. The grains do not see states "
            + "that were stored with the former. Set ClusterOptions.ServiceId after the call of AddLattice to keep that id, or set the "
            + "cluster's name before that call to confirm the new one"
    )]
    private partial void LogReplaced(string replaced, string present);
}
