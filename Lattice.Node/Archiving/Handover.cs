using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Node.Hosting;

namespace Lattice.Node.Archiving;

/// <summary>
/// Pauses the cluster while a standby asks for that (<c>docs/internals/standby.md</c>). It runs beside the <see cref="TimelineWriter"/>,
/// which marks the segments.
/// </summary>
internal sealed class Handover(ArchivedCluster cluster, ArchivePolicy policy, Timeline timeline, PauseRecords records, ArchiveLog log)
{
    private static readonly TimeSpan LongestInterval = TimeSpan.FromSeconds(2);

    private volatile Pause? _pause;
    private volatile TaskCompletionSource? _resumption;
    private long? _askedAt;

    /// <summary>The present pause of all groups; null if there is none.</summary>
    public Pause? Present => _pause;

    /// <summary>The writer completes it with a segment that it takes from now on; null if nothing waits for one.</summary>
    public TaskCompletionSource? Resumption => _resumption is { Task.IsCompleted: false } waiting ? waiting : null;

    /// <summary>Ends without an exception.</summary>
    public async Task RunAsync(CancellationToken ended)
    {
        while (!ended.IsCancellationRequested)
        {
            try
            {
                await StepAsync(ended);
            }
            catch (Exception e)
            {
                // Whatever the target's SDK throws, the node goes on. The writer reports a failing target.
                log.RequestIsUnread(e);
            }

            TimeSpan interval = policy.Pause < LongestInterval ? policy.Pause : LongestInterval;
            await Task.Delay(interval, cluster.Time, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task StepAsync(CancellationToken ended)
    {
        PromotionRequest? request = await timeline.Request.FindAsync();
        _askedAt = request is null ? null : _askedAt ?? cluster.Time.GetTimestamp();
        if (_askedAt is not { } askedAt)
        {
            await ResumeAsync(ended);
        }
        else if (cluster.Time.GetElapsedTime(askedAt) > policy.LongestPause)
        {
            // The command that has asked was killed.
            await timeline.Request.DeleteAsync();
            _askedAt = null;
        }
        else if (_pause?.Request != request!.Id && cluster.History is { } history && await records.ReadAsync() is { } revisions)
        {
            if (await records.PauseAsync(revisions, history.Id))
            {
                _pause = new Pause(request.Id);
                log.Pauses();
            }
        }
    }

    /// <summary>The standby closes the timeline with the number of the next segment, so only one of the two goes on.</summary>
    private async Task ResumeAsync(CancellationToken ended)
    {
        _pause = null;
        if (!cluster.IsPaused || await records.ReadAsync() is not { } revisions)
        {
            return;
        }

        _resumption = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await _resumption.Task.WaitAsync(ended);
        if (await records.ResumeAsync(revisions))
        {
            log.Resumes();
        }
    }

    /// <summary>One pause of all groups.</summary>
    public sealed class Pause(long request)
    {
        /// <summary>Id of the request that it answers.</summary>
        public long Request => request;

        /// <summary>Whether the writer has collected all entries that were committed when it began.</summary>
        public bool IsCollected { get; set; }
    }
}
