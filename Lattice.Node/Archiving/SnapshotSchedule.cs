using System.Globalization;
using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Node.Hosting;
using Lattice.Node.Status;

namespace Lattice.Node.Archiving;

/// <summary>Decides when a timeline needs a snapshot, and adds it. One upload runs at a time. The properties are thread-safe.</summary>
internal sealed class SnapshotSchedule(
    ArchivedCluster cluster,
    SnapshotBarrier barrier,
    ArchivePolicy policy,
    Timeline timeline,
    ArchiveState state,
    SnapshotRequests requests
)
{
    private volatile Stored? _latest;
    private bool _isLoaded;
    private ulong _capture;

    /// <summary>Id of the capture that is being uploaded; 0: none.</summary>
    public ulong Capture => Volatile.Read(ref _capture);

    /// <summary>Time of the newest snapshot; null if none is known.</summary>
    public ulong? LatestMs => _latest?.TakenMs;

    /// <summary>Reads the manifest of the newest snapshot, once.</summary>
    public async Task LoadAsync()
    {
        try
        {
            if (!_isLoaded && await timeline.ListSnapshotsAsync() is [.., var newest])
            {
                _latest = new Stored(newest.TakenMs, await timeline.ReadAsync(newest));
            }
        }
        catch (ArchiveException)
        {
            // So a new one is due.
        }

        _isLoaded = true;
    }

    public bool IsDue(Segment archived, ulong nowMs) =>
        _latest is not { Manifest: var manifest } latest
        || requests.Waiting is not null
        || latest.TakenMs < Moment.Before(nowMs, Retention.SnapshotInterval)
        || archived.LoggedBytes - manifest.LoggedBytes >= Math.Max(policy.LogBytesPerSnapshot, manifest.Bytes)
        || HasOtherKey(manifest);

    /// <summary>Returns false if the groups cannot be captured just now.</summary>
    /// <param name="archived">
    /// A segment in the target. A later one could still be written again, with entries that the snapshot lacks.
    /// </param>
    public async Task<bool> TryAddAsync(Segment archived)
    {
        Guid? request = requests.Waiting;
        if (await ClusterCapture.TryOpenAsync(cluster, barrier) is not { } capture)
        {
            return false;
        }

        Stored stored = await UploadAsync(capture, archived.Number + 1, archived.LoggedBytes);
        requests.Complete(request, stored.TakenMs, stored.Manifest.Bytes);
        return true;
    }

    /// <summary>Uploads the snapshot with which the timeline began.</summary>
    public Task AddFirstAsync(ClusterCapture first) => UploadAsync(first, next: 0, loggedBytes: 0);

    /// <summary>With a snapshot after each change of the key, the present needs only the new key.</summary>
    private bool HasOtherKey(SnapshotManifest manifest) =>
        timeline.Header.IsEncrypted
        && state.KeyIds is [var first, ..]
        && ulong.TryParse(first, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out ulong current)
        && current != manifest.KeyId;

    private async Task<Stored> UploadAsync(ClusterCapture capture, long next, long loggedBytes)
    {
        Volatile.Write(ref _capture, capture.Id);
        try
        {
            SnapshotManifest manifest = await capture.UploadAsync(timeline.WithPresentKeys(), next, loggedBytes, requests.ReportUploaded);
            state.ReadKeys();
            _isLoaded = true;
            return _latest = new Stored(capture.TakenMs, manifest);
        }
        finally
        {
            Volatile.Write(ref _capture, 0);
        }
    }

    private sealed record Stored(ulong TakenMs, SnapshotManifest Manifest);
}
