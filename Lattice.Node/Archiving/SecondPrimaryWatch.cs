using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;
using Lattice.Core.Hosting;
using Lattice.Node.Hosting;
using Lattice.Node.Status;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Archiving;

/// <summary>Notices that the other site serves too, as after a restore on the wrong one.</summary>
internal sealed partial class SecondPrimaryWatch(
    NodeInfo node,
    ReplicaHost host,
    ArchivedCluster cluster,
    ArchiveState state,
    ILogger<SecondPrimaryWatch> logger
) : BackgroundService
{
    // Intervals of the archive between two looks.
    private const int Intervals = 3;

    private (ulong Timeline, long? Segment)? _end;
    private long? _grownAt;

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (node.Standby is { } policy && !stoppingToken.IsCancellationRequested)
        {
            try
            {
                using IArchiveTarget target = policy.Source.OpenTarget();
                var root = new ArchiveRoot(new ObjectStore(target, cluster.Time, stoppingToken), policy.Source.LoadKeys);
                for (SourceSurvey? survey = null; !stoppingToken.IsCancellationRequested; await ReportAndPauseAsync(policy, stoppingToken))
                {
                    survey = survey is not null && await StillHoldsAsync(survey, root) ? survey : await SourceSurvey.TakeAsync(root);
                    await LookAsync(survey);
                }
            }
            catch (Exception e)
            {
                // Whatever the target's SDK throws, the node goes on. The source may be lost with its region.
                LogUnread(e);
                await ReportAndPauseAsync(policy, stoppingToken);
            }
        }
    }

    /// <summary>A survey downloads the last segment of each timeline. One that has just begun may have got its first segment.</summary>
    private static async Task<bool> StillHoldsAsync(SourceSurvey survey, ArchiveRoot root) =>
        (survey.Timelines is not [.., var last] || last == survey.Current || last.Header.Promotion is not null)
        && !await root.HasAsync(survey.NextNumber);

    private async Task ReportAndPauseAsync(StandbyPolicy policy, CancellationToken stopping)
    {
        Report(policy);
        await Task.Delay(Intervals * policy.Source.Interval, cluster.Time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task LookAsync(SourceSurvey survey)
    {
        if (survey.Current is not { } current || !IsOfOtherSite(current))
        {
            (_end, _grownAt) = (null, null);
            return;
        }

        (ulong, long?) end = (current.Header.Id, await current.FindLastAsync());
        _grownAt = _end is { } before && before != end ? cluster.Time.GetTimestamp() : _grownAt;
        _end = end;
    }

    /// <summary>A site that has taken over from this one is no second primary: the <see cref="HistoryWatch"/> stops this node.</summary>
    private bool IsOfOtherSite(Timeline timeline) =>
        (host.History.Own, timeline.Header.History) is ({ } own, { } other)
        && timeline.Header.ClusterId == host.Catalog.ClusterId
        && other.Id != own.Id
        && !other.HasTakenOverFrom(own);

    private void Report(StandbyPolicy policy)
    {
        bool isWritten = _grownAt is { } grownAt && cluster.Time.GetElapsedTime(grownAt) < policy.LongestSilence;
        string? problem = isWritten
            ? $"Two sites serve this cluster with different data: this one, and the one that writes {policy.Source.Address}. Stop the "
                + "nodes of one site now. To make it the standby, move their data directories aside, and start them."
            : null;
        if (problem is not null && state.SecondPrimary is null)
        {
            LogSecondPrimary(problem);
        }

        state.SecondPrimary = problem;
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "{Problem}")]
    private partial void LogSecondPrimary(string problem);

    [LoggerMessage(Level = LogLevel.Debug, Message = "The archive of the other site could not be read")]
    private partial void LogUnread(Exception cause);
}
