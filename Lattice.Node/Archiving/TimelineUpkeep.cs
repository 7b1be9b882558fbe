using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Node.Hosting;
using Lattice.Node.Status;

namespace Lattice.Node.Archiving;

/// <summary>Adds snapshots to a timeline and deletes old objects, one task at a time, while its log is written.</summary>
internal sealed class TimelineUpkeep(
    ArchivedCluster cluster,
    SnapshotBarrier barrier,
    ArchivePolicy policy,
    ArchiveRoot root,
    Timeline timeline,
    ArchiveState state
)
{
    private static readonly TimeSpan SnapshotAge = TimeSpan.FromDays(1);

    private (SnapshotName Name, SnapshotManifest Manifest)? _latest;
    private long? _cleanedAt;
    private long? _failedAt;
    private ulong _capture;
    private ulong _firstMs;
    private volatile string? _failure;
    private volatile string? _rivals;

    /// <summary>Ends without an exception.</summary>
    public Task Running { get; private set; } = Task.CompletedTask;

    /// <summary>Id of the capture that is being uploaded; 0: none.</summary>
    public ulong Capture => Volatile.Read(ref _capture);

    /// <summary>What needs an operator; null if nothing does.</summary>
    public string? Problem => _failure ?? _rivals;

    /// <summary>Whether a snapshot is complete from which a moment can be reached.</summary>
    public bool Reaches(ulong ms) => Volatile.Read(ref _firstMs) is > 0 and var first && first <= ms;

    public async Task LoadAsync()
    {
        SnapshotName[] snapshots = await timeline.ListSnapshotsAsync();
        try
        {
            _latest = snapshots is [.., var newest] ? (newest, await timeline.ReadAsync(newest)) : null;
            _firstMs = snapshots.FirstOrDefault().TakenMs;
        }
        catch (ArchiveException)
        {
            // So a new one is due.
            _latest = null;
        }
    }

    /// <summary>Uploads the snapshot with which the timeline began.</summary>
    public void Start(ClusterCapture first) => Running = RunAsync(() => UploadAsync(first, next: 0, loggedBytes: 0));

    /// <summary>Starts what is due.</summary>
    /// <param name="last">The last segment that was collected.</param>
    public void Continue(Segment last)
    {
        if (!Running.IsCompleted || !HasPassed(_failedAt, 2 * policy.Interval))
        {
            return;
        }

        // Taken while this node is known to archive. If it is paused later, it deletes nothing that its successor writes.
        ulong nowMs = cluster.NowMs;

        // A snapshot that fails must not keep old objects from being deleted: the target may be full.
        if (HasPassed(_cleanedAt, policy.CleanupInterval))
        {
            Running = RunAsync(() => CleanAsync(nowMs));
        }
        else if (
            _latest is not var (name, manifest)
            || last.LoggedBytes - manifest.LoggedBytes >= Math.Max(policy.LogBytesPerSnapshot, manifest.Bytes)
            || name.TakenMs < Moment.Before(nowMs, SnapshotAge)
        )
        {
            Running = RunAsync(() => SnapshotAsync(last, nowMs));
        }
    }

    private bool HasPassed(long? since, TimeSpan time) => since is null || cluster.Time.GetElapsedTime(since.Value) >= time;

    private async Task RunAsync(Func<Task> work)
    {
        try
        {
            await Task.Run(work);
        }
        catch (Exception e)
        {
            _failure = $"A snapshot or the deletion of old objects has failed, and is repeated. {e.Message}";
            _failedAt = cluster.Time.GetTimestamp();
        }

        Volatile.Write(ref _capture, 0);
    }

    private async Task SnapshotAsync(Segment last, ulong nowMs)
    {
        await timeline.DeleteUnusedPartsAsync(nowMs);
        if (await ClusterCapture.TryOpenAsync(cluster, barrier) is { } capture)
        {
            await UploadAsync(capture, last.Number + 1, last.LoggedBytes);
        }
        else
        {
            _failedAt = cluster.Time.GetTimestamp();
        }
    }

    private async Task UploadAsync(ClusterCapture capture, long next, long loggedBytes)
    {
        Volatile.Write(ref _capture, capture.Id);
        _latest = await capture.UploadAsync(timeline, next, loggedBytes);
        Interlocked.CompareExchange(ref _firstMs, capture.TakenMs, 0);
        _failure = null;
    }

    private async Task CleanAsync(ulong nowMs)
    {
        _cleanedAt = cluster.Time.GetTimestamp();
        List<int> others = await Retention.ApplyAsync(root, timeline, nowMs, policy.Keep);
        state.VerifiedMs = await root.TrimVerificationsAsync();
        _failure = null;
        _rivals =
            others.Count == 0
                ? null
                : $"A copy of this cluster writes timeline {string.Join(", ", others)} to {policy.Address}, and this one timeline "
                    + $"{timeline.Number}. Give the copy another [archive] target, or none.";
    }
}
