using Lattice.Client;
using Lattice.Client.Core.Applications;
using Microsoft.Extensions.Logging;

namespace Lattice.Orleans.Streams;

/// <summary>Keeps the <see cref="SiloSets"/> of a provider true: a set is listed for as long as one of its silos is announced.</summary>
/// <param name="layout">The layout.</param>
/// <param name="cluster">The <c>ClusterId</c> of this silo.</param>
/// <param name="logger">Logs the changes.</param>
internal sealed partial class SetMembership(QueueLayout layout, string cluster, ILogger logger)
{
    /// <summary>
    /// How long a silo relies on its copy of the list when it deletes events or changes subscriptions. A silo of a later set waits as long
    /// before it begins to work.
    /// </summary>
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan Polling = TimeSpan.FromMilliseconds(500);

    private string? _unsharing;

    /// <summary>Returns the announcements of the provider's silos in other sets.</summary>
    public async Task<AnnouncedSilo[]> ReadOthersAsync(CancellationToken cancellation)
    {
        ILatticeClient lattice = await layout.ConnectAsync().AsTask().WaitAsync(cancellation).ConfigureAwait(false);
        return OthersAmong(await new LayoutRecords(lattice, layout.Service).ReadSilosAsync(cancellation).ConfigureAwait(false));
    }

    /// <summary>
    /// Adds this set, and removes those that have ended. This silo has to be announced, or another set would remove it again.
    /// </summary>
    public async Task UpdateAsync(CancellationToken cancellation)
    {
        string[] listed = layout.Current.Clusters;
        if (listed.SequenceEqual([cluster]))
        {
            return;
        }

        // A set that is listed after this read was not among the listed ones, and stays.
        AnnouncedSilo[] others = await ReadOthersAsync(cancellation).ConfigureAwait(false);
        string[] ended = [.. listed.Except(others.Select(silo => silo.Cluster)).Except([cluster])];
        if (ended is not [] || !listed.Contains(cluster))
        {
            await layout
                .UpdateAsync(
                    (streams, version) => With(streams, [.. streams.Clusters.Except(ended).Union([cluster])], version),
                    cancellation
                )
                .ConfigureAwait(false);
            if (listed is not [])
            {
                LogChanged(layout.Provider, string.Join(", ", layout.Current.Clusters));
            }
        }
    }

    /// <summary>
    /// Waits until the announcements of a set of version 0.6.0 have expired. One that is renewed shows that the set runs.
    /// </summary>
    /// <returns>The announcements that remain.</returns>
    /// <exception cref="OrleansConfigurationException">Such a set runs.</exception>
    public async Task<AnnouncedSilo[]> RequireSharingAsync(AnnouncedSilo[] first, CancellationToken cancellation)
    {
        long began = layout.Time.GetTimestamp();
        AnnouncedSilo[] others = first;
        while (Array.FindAll(others, silo => !silo.Announcement.SharesQueues) is [var some, ..] unsharing)
        {
            bool isRenewed = unsharing
                .ExceptBy(first.Select(silo => (silo.Address, silo.Revision)), silo => (silo.Address, silo.Revision))
                .Any();
            if (isRenewed || layout.Time.GetElapsedTime(began) > 1.5 * SiloAnnouncement.TimeToLive)
            {
                throw new OrleansConfigurationException(
                    $"Silos with the ClusterId '{some.Cluster}' read the stream provider '{layout.Provider}' with Lattice 0.6.0. "
                        + "They cannot "
                        + $"share it with the ClusterId '{cluster}', so subscribers would lose events. Deploy this version once with the "
                        + $"ClusterId '{some.Cluster}', silo by silo, or stop those silos first."
                );
            }

            await Task.Delay(Polling, layout.Time, cancellation).ConfigureAwait(false);
            others = await ReadOthersAsync(cancellation).ConfigureAwait(false);
        }

        return others;
    }

    /// <summary>Nothing keeps a set of version 0.6.0 from starting beside this one.</summary>
    public void ReportUnsharing(AnnouncedSilo[] all)
    {
        string? unsharing = Array.Find(OthersAmong(all), silo => !silo.Announcement.SharesQueues)?.Cluster;
        if (unsharing is not null && unsharing != _unsharing)
        {
            LogUnsharing(unsharing, layout.Provider);
        }

        _unsharing = unsharing;
    }

    /// <summary>A new set cancels a change of the plan, which it has not agreed to.</summary>
    private static StreamLayout With(StreamLayout streams, string[] clusters, long version) =>
        clusters.SequenceEqual(streams.Clusters)
            ? streams
            : streams with
            {
                Sets = new SiloSets(clusters, streams.Sets is null ? 0 : version),
                Change = clusters.Length > 1 ? null : streams.Change,
            };

    private AnnouncedSilo[] OthersAmong(AnnouncedSilo[] all) =>
        Array.FindAll(all, silo => silo.Part == AnnouncedSilo.PartOfStreams(layout.Provider) && silo.Cluster != cluster);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "These sets of silos read the stream provider '{Provider}', oldest first: {Clusters}"
    )]
    private partial void LogChanged(string provider, string clusters);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Silos with the ClusterId '{Cluster}' run Lattice 0.6.0, and delete the events of the stream provider "
            + "'{Provider}' before "
            + "this set of silos has them. Stop one of the sets"
    )]
    private partial void LogUnsharing(string cluster, string provider);
}
