using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Core.Consensus;
using Lattice.Node.Hosting;
using Lattice.Node.Withdrawals;

namespace Lattice.Node.Standby;

/// <summary>What a standby's node knows about its source. While the segments come, that takes two cheap requests.</summary>
internal sealed class SourceWatch(ArchiveRoot root, StandbyPolicy policy, TimeProvider time)
{
    private long _surveyedAt;

    public SourceSurvey Survey { get; private set; } = null!;

    /// <summary>Whether the last renewal has listed the source.</summary>
    public bool IsFresh { get; private set; }

    /// <summary>The last segment of the current timeline at that listing; null if it has none.</summary>
    public long? LastSegment { get; private set; }

    /// <summary>The request for a promotion, if it names this node.</summary>
    public PromotionRequest? Request { get; private set; }

    /// <summary>Whether a standby has closed the current timeline. It is only known while there is a <see cref="Request"/>.</summary>
    public bool IsClosed { get; private set; }

    public Task<ArchivedWithdrawals> ReadWithdrawalsAsync(ulong cluster) => ArchivedWithdrawals.ReadAsync(root, cluster);

    /// <param name="isUnsettled">Whether the node lacks something that only a listing shows.</param>
    public async Task RenewAsync(Member self, bool isUnsettled)
    {
        TimeSpan validFor = isUnsettled ? policy.Source.Interval : policy.Source.CleanupInterval;
        IsFresh = Survey is null || time.GetElapsedTime(_surveyedAt) >= validFor || await root.HasAsync(Survey.NextNumber);
        if (IsFresh)
        {
            (Survey, _surveyedAt) = (await SourceSurvey.TakeAsync(root), time.GetTimestamp());
        }

        Timeline? current = Survey!.Current;
        PromotionRequest? request = current is null || Survey.Seal is not null ? null : await FindRequestAsync(current);
        Request = request?.Participants.Contains(self) == true && request.Seal == Survey.NextNumber ? request : null;
        if (IsFresh || Request is not null)
        {
            LastSegment = current is null ? null : await current.FindLastAsync();
        }

        IsClosed = Request is not null && LastSegment is { } last && await IsClosingAsync(current!, last);
    }

    private static async Task<PromotionRequest?> FindRequestAsync(Timeline timeline)
    {
        try
        {
            return await timeline.Request.FindAsync();
        }
        catch (ArchiveException)
        {
            // It has a key that this node lacks, so it is none that names the node. The replay goes on.
            return null;
        }
    }

    private static async Task<bool> IsClosingAsync(Timeline timeline, long segment)
    {
        try
        {
            return (await timeline.FindAsync(segment))?.Marks.HasFlag(SegmentMarks.Closed) == true;
        }
        catch (ArchiveException)
        {
            // The command appends a segment of its own to a damaged one.
            return false;
        }
    }
}
