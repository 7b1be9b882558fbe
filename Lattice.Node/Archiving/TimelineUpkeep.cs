using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Node.Hosting;
using Lattice.Node.Withdrawals;

namespace Lattice.Node.Archiving;

/// <summary>
/// Checks a timeline, adds snapshots to it and deletes old objects, while its log is written. The last two may take hours, so the checks
/// go on beside them.
/// </summary>
internal sealed class TimelineUpkeep(
    ArchivedCluster cluster,
    ArchivePolicy policy,
    ArchiveRoot root,
    Timeline timeline,
    ChainCheck check,
    SnapshotSchedule snapshots,
    NodeWithdrawals withdrawals
)
{
    private readonly Chore _checking = new("The check of the target");
    private readonly Chore _cleaning = new("The deletion of old objects");
    private readonly Chore _capturing = new("A snapshot");
    private Task _check = Task.CompletedTask;
    private Task _change = Task.CompletedTask;

    // The status relies on a snapshot only after a check.
    private volatile bool _needsCheck = true;

    /// <summary>Ends without an exception.</summary>
    public Task Running => Task.WhenAll(_check, _change);

    /// <inheritdoc cref="SnapshotSchedule.Capture"/>
    public ulong Capture => snapshots.Capture;

    /// <inheritdoc cref="ChainCheck.IsOutdated"/>
    public bool IsTimelineOutdated => check.IsOutdated;

    /// <summary>What needs an operator; null if nothing does.</summary>
    public string? Problem => _checking.Failure ?? _capturing.Failure ?? _cleaning.Failure ?? check.Rivals;

    private TimeSpan RetryPause => 2 * policy.Interval;

    /// <inheritdoc cref="ChainCheck.RestorableUntil"/>
    public ulong? RestorableUntil(Segment archived) => check.RestorableUntil(archived);

    /// <summary>Whether a snapshot needs a further segment before it can be restored.</summary>
    public bool WaitsForSegment(Segment archived) => !(snapshots.LatestMs <= archived.CompleteMs);

    /// <summary>Uploads the snapshot with which the timeline began.</summary>
    public void Start(ClusterCapture first)
    {
        (_needsCheck, _checking.EndedAt) = (false, cluster.Time.GetTimestamp());
        _change = RunAsync(_capturing, () => AddFirstSnapshotAsync(first));
    }

    /// <summary>Starts what is due.</summary>
    /// <param name="archived">The last segment that the target has confirmed.</param>
    public void Continue(Segment archived)
    {
        if (!_check.IsCompleted)
        {
            return;
        }

        // Read first: a change that ends just now may need a check before the next one.
        bool isChanging = !_change.IsCompleted;
        if (_needsCheck || HasRested(_checking, _checking.Failure is null ? policy.CleanupInterval : RetryPause))
        {
            _needsCheck = false;
            _check = RunAsync(_checking, () => CheckAsync(archived));
        }
        else if (!isChanging && _checking.Failure is null)
        {
            // Nothing is deleted or added in a target whose content is unknown.
            StartChangeIfDue(archived);
        }
    }

    private void StartChangeIfDue(Segment archived)
    {
        // Taken while this node is known to archive. If it is paused later, it deletes nothing that its successor writes.
        ulong nowMs = cluster.NowMs;
        if (HasRested(_cleaning, policy.CleanupInterval))
        {
            // Before a snapshot, which fails if the target is full.
            _change = RunAsync(_cleaning, () => CleanAsync(nowMs));
        }
        else if (HasRested(_capturing, RetryPause) && (check.IsBroken || snapshots.IsDue(archived, nowMs)))
        {
            _change = RunAsync(_capturing, () => AddSnapshotAsync(archived));
        }
    }

    private bool HasRested(Chore chore, TimeSpan time) => chore.EndedAt is not { } last || cluster.Time.GetElapsedTime(last) >= time;

    private async Task RunAsync(Chore chore, Func<Task> work)
    {
        try
        {
            await Task.Run(work);
            chore.Failure = null;
        }
        catch (Exception e)
        {
            chore.Failure = $"{chore.Name} has failed, and is repeated. {e.Message}";
        }

        chore.EndedAt = cluster.Time.GetTimestamp();
    }

    private async Task CheckAsync(Segment archived)
    {
        await snapshots.LoadAsync();
        await check.RunAsync(archived);
    }

    private async Task AddFirstSnapshotAsync(ClusterCapture first)
    {
        try
        {
            await snapshots.AddFirstAsync(first);
        }
        finally
        {
            _needsCheck = true;
        }
    }

    private async Task AddSnapshotAsync(Segment archived)
    {
        if (await snapshots.TryAddAsync(archived))
        {
            _needsCheck = true;
        }
    }

    private async Task CleanAsync(ulong nowMs)
    {
        // A node with a shorter time must not delete what the others promise.
        IEnumerable<int> days = (await cluster.GetStatusOfAllAsync()).Select(node => node.Status?.ArchiveKeepDays ?? 0);
        TimeSpan keep = TimeSpan.FromDays(days.Append((int)policy.Keep.TotalDays).Max());
        IReadOnlyList<Timeline> all = await root.ListAsync(damaged: static _ => { });
        if (withdrawals.Current.Erasures is [_, ..] erasures)
        {
            await Retention.DeleteErasedAsync(timeline, all, nowMs, keep, erasures.Min(erasure => erasure.Revision));
        }

        await Retention.ApplyAsync(timeline, all, nowMs, keep);
        await root.DeleteVerificationsAsync(Math.Min(await root.FindVerificationAsync(nowMs), Moment.Before(nowMs, keep)));
    }

    /// <summary>A kind of task. Its time is used only while none of its kind runs.</summary>
    private sealed class Chore(string name)
    {
        private volatile string? _failure;

        public string Name => name;

        public long? EndedAt { get; set; }

        public string? Failure
        {
            get => _failure;
            set => _failure = value;
        }
    }
}
