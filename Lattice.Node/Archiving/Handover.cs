using Lattice.Archive.Timelines;
using Lattice.Node.Hosting;

namespace Lattice.Node.Archiving;

/// <summary>
/// Pauses the cluster while a standby asks for that (<c>docs/internals/standby.md</c>). It runs beside the <see cref="TimelineWriter"/>,
/// which marks the segments.
/// </summary>
internal sealed class Handover(
    ArchivedCluster cluster,
    ArchivePolicy policy,
    Timeline timeline,
    StandbyRequests requests,
    PauseRecords records,
    ArchiveLog log
)
{
    private static readonly TimeSpan LongestInterval = TimeSpan.FromSeconds(2);

    private readonly PromotionNotes _notes = timeline.OpenNotes();
    private volatile Pause? _pause;
    private volatile TaskCompletionSource? _resumption;

    /// <summary>The present pause of all groups; null if there is none. An operator may have ended it.</summary>
    public Pause? Present => _pause is { } pause && pause.Revision == cluster.PauseRevision ? pause : null;

    public ulong TimelineId => timeline.Header.Id;

    /// <summary>The writer completes it with a segment that it takes from now on; null if nothing waits for one.</summary>
    public TaskCompletionSource? Resumption => _resumption is { Task.IsCompleted: false } waiting ? waiting : null;

    /// <summary>Ends without an exception.</summary>
    public async Task RunAsync(CancellationToken ended)
    {
        long workedAt = cluster.Time.GetTimestamp();
        while (!ended.IsCancellationRequested)
        {
            try
            {
                await StepAsync(ended);
                workedAt = cluster.Time.GetTimestamp();
                log.ReportRequests(failure: null);
            }
            catch (Exception e)
            {
                // Whatever the target's SDK throws, the node goes on. A short failure delays no promotion.
                bool lasts = !ended.IsCancellationRequested && cluster.Time.GetElapsedTime(workedAt) > 2 * policy.Interval;
                log.ReportRequests(lasts ? $"The cluster cannot answer a standby in {policy.Address}: {e.Message}" : null);
            }

            TimeSpan interval = policy.Pause < LongestInterval ? policy.Pause : LongestInterval;

            // Clients wait meanwhile.
            interval = _pause is null ? interval : interval / 5;
            await Task.Delay(interval, cluster.Time, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        log.ReportRequests(failure: null);
    }

    private async Task StepAsync(CancellationToken ended)
    {
        // This node may not have applied its own pause yet.
        _pause = _pause?.Revision < cluster.PauseRevision ? null : _pause;
        if (!await requests.AnswerAsync(timeline.Header.Id, _notes, () => Present is { IsArchived: true }))
        {
            await ResumeAsync(ended);
        }
        else if (_pause is null && cluster.History is { } history && await records.ReadAsync() is { } revisions)
        {
            if (await records.PauseAsync(revisions, history.Id) is { } revision)
            {
                _pause = new Pause(revision);
                log.Pauses();
            }
        }
    }

    /// <summary>The standby closes the timeline with the number of the next segment, so only one of the two goes on.</summary>
    private async Task ResumeAsync(CancellationToken ended)
    {
        _pause = null;
        if (!cluster.IsPaused || cluster.History is not { } history || await records.ReadAsync() is not { } revisions)
        {
            return;
        }

        _resumption = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await _resumption.Task.WaitAsync(ended);
        if (await records.ResumeAsync(revisions, history.Id))
        {
            log.Resumes();
        }
    }

    /// <summary>One pause of all groups.</summary>
    public sealed class Pause(ulong revision)
    {
        /// <summary>That of its record in the system group.</summary>
        public ulong Revision => revision;

        /// <summary>Whether the writer has collected all entries that were committed when it began.</summary>
        public bool IsCollected { get; set; }

        /// <summary>Whether the timeline has a segment with these entries and the mark.</summary>
        public bool IsArchived { get; set; }
    }
}
