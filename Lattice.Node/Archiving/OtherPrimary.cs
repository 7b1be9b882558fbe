using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Core.Histories;
using Lattice.Core.Hosting;
using Lattice.Node.Hosting;
using Lattice.Node.Status;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Archiving;

/// <summary>
/// Looks into the archive of the other site. It keeps the seal there that stops a former primary, and notices if that site serves
/// nevertheless, as after a restore on the wrong one.
/// </summary>
internal sealed partial class OtherPrimary(
    NodeInfo node,
    ReplicaHost host,
    ArchivedCluster cluster,
    ArchiveState state,
    ILogger<OtherPrimary> logger
)
{
    // Intervals of the archive between two looks.
    private const int Intervals = 3;

    private (ulong Timeline, long? Segment)? _end;
    private long? _grownAt;
    private (SourceSurvey Survey, ArchiveRoot Root, long At)? _surveyed;
    private int _calls;

    private StandbyPolicy Policy => node.Standby!;

    /// <summary>Call it in each interval of the archive.</summary>
    public async Task LookAsync(ArchiveRoot root)
    {
        if (_calls++ % Intervals != 0)
        {
            return;
        }

        bool isRecent = _surveyed?.Root == root && cluster.Time.GetElapsedTime(_surveyed.Value.At) < Policy.Source.CleanupInterval;
        if (!isRecent || !await StillHoldsAsync(_surveyed!.Value.Survey, root))
        {
            _surveyed = (await SourceSurvey.TakeAsync(root), root, cluster.Time.GetTimestamp());
        }

        if (await TryRenewSealAsync(_surveyed.Value.Survey, root))
        {
            // The other site stops before the next look.
            (_end, _grownAt) = (null, null);
            return;
        }

        await NoteGrowthAsync(_surveyed.Value.Survey);
    }

    public void Report()
    {
        bool isWritten = _grownAt is { } grownAt && cluster.Time.GetElapsedTime(grownAt) < Policy.LongestSilence;
        string? problem = isWritten
            ? $"Two sites serve this cluster with different data: this one, and the one that writes {Policy.Source.Address}. Stop the "
                + "nodes of one site now. To make it the standby, move their data directories aside, and start them."
            : null;
        if (problem is not null && state.SecondPrimary is null)
        {
            LogSecondPrimary(problem);
        }

        state.SecondPrimary = problem;
    }

    /// <summary>A survey downloads the last segment of each timeline. One that has just begun may have got its first segment.</summary>
    private static async Task<bool> StillHoldsAsync(SourceSurvey survey, ArchiveRoot root) =>
        (survey.Timelines is not [.., var last] || last == survey.Current || last.Header.Promotion is not null)
        && !await root.HasAsync(survey.NextNumber);

    /// <summary>
    /// A bucket's rule may have deleted the seal, or the source was lost at the promotion. A restored copy of this cluster has another
    /// history, and writes none.
    /// </summary>
    private async Task<bool> TryRenewSealAsync(SourceSurvey survey, ArchiveRoot root)
    {
        if (!cluster.IsArchiver || cluster.History is not { Branches: [.., { IsPromotion: true } promotion] } own)
        {
            return false;
        }

        ulong clusterId = cluster.Catalog.ClusterId;
        if (survey.Timelines.Select(timeline => timeline.Header).Any(header => header.ClusterId != clusterId || Knows(header.History)))
        {
            return false;
        }

        var seal = new TimelineHeader(
            cluster.NewId(),
            clusterId,
            node.ClusterName,
            promotion.BeganMs,
            root.Encrypts,
            TimelineCause.Promotion,
            Replaces: survey.Current?.Number ?? 0,
            own,
            Promotion.Renewed(node.Archive?.Address ?? "")
        );
        if (await root.BeginAsync(survey.NextNumber, seal) is null)
        {
            return false;
        }

        LogSealed(Policy.Source.Address);
        return true;

        bool Knows(History? other) => other is not null && (other.Id == own.Id || other.Ends(own.Id) || other.HasTakenOverFrom(own));
    }

    private async Task NoteGrowthAsync(SourceSurvey survey)
    {
        if (survey is not { Current: { } current, Seal: null } || !IsOfOtherSite(current))
        {
            (_end, _grownAt) = (null, null);
            return;
        }

        (ulong, long?) end = (current.Header.Id, await current.FindLastAsync());
        _grownAt = _end is { } before && before != end ? cluster.Time.GetTimestamp() : _grownAt;
        _end = end;
    }

    /// <summary>A site that has taken over is no second primary: the <see cref="ArchivedHistories"/> stop this node.</summary>
    private bool IsOfOtherSite(Timeline timeline) =>
        (host.History.Own, timeline.Header.History) is ({ } own, { } other)
        && timeline.Header.ClusterId == host.Catalog.ClusterId
        && other.Id != own.Id
        && !other.HasTakenOverFrom(own);

    [LoggerMessage(Level = LogLevel.Error, Message = "{Problem}")]
    private partial void LogSecondPrimary(string problem);

    [LoggerMessage(Level = LogLevel.Information, Message = "The cluster has written its seal to {Source}, which stops the former primary")]
    private partial void LogSealed(string source);
}
