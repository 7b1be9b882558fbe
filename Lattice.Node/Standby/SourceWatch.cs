using Lattice.Archive.Timelines;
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

    public Task<ArchivedWithdrawals> ReadWithdrawalsAsync(ulong cluster) => ArchivedWithdrawals.ReadAsync(root, cluster);

    /// <param name="isUnsettled">Whether the node lacks something that only a listing shows.</param>
    public async Task RenewAsync(bool isUnsettled)
    {
        TimeSpan validFor = isUnsettled || Survey?.Rival is not null ? policy.Source.Interval : policy.Source.CleanupInterval;
        IsFresh = Survey is null || time.GetElapsedTime(_surveyedAt) >= validFor || await HasChangedAsync();
        if (IsFresh)
        {
            SourceSurvey survey = await SourceSurvey.TakeAsync(root);
            LastSegment = survey.Current is { } current ? await current.FindLastAsync() : null;
            (Survey, _surveyedAt) = (survey, time.GetTimestamp());
        }
    }

    /// <summary>An emptied source looks like one without news, unless the node asks for an object that was there.</summary>
    private async Task<bool> HasChangedAsync() =>
        await root.HasAsync(Survey.NextNumber) || (Survey.Current is { } current && !await root.HasAsync(current.Number));
}
