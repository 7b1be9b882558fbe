using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Core.Disk;

namespace Lattice.Archive.Replay;

/// <summary>Writes the parts of a snapshot to a file.</summary>
public sealed class SnapshotDownload(Timeline timeline, IDisk disk, string path)
{
    /// <summary>Null: an interrupted download begins again.</summary>
    public ReplayJournal? Journal { get; init; }

    /// <param name="fetched">Gets the length of each part.</param>
    /// <exception cref="ArchiveException">An object is missing, or does not open.</exception>
    public Task RunAsync(SnapshotName snapshot, Action<int> fetched) => RunAsync(snapshot, snapshot.TakenMs, fetched);

    /// <param name="atMs">The moment to which the replay will go.</param>
    internal async Task<ReplayProgress> RunAsync(SnapshotName snapshot, ulong atMs, Action<int> fetched)
    {
        SnapshotManifest manifest = await timeline.ReadAsync(snapshot);
        var progress = new ReplayProgress(timeline.Header.Id, atMs, snapshot);
        progress = Journal?.Continue(progress) ?? progress;
        using IDiskFile file = disk.Open(path, disk.Exists(path) ? DiskFileMode.ReadWrite : DiskFileMode.Create);
        file.Truncate(progress.Bytes);
        while (progress.Parts < manifest.Parts)
        {
            ReadOnlyMemory<byte> bytes = await timeline.ReadPartAsync(snapshot, progress.Parts);
            file.Write(progress.Bytes, bytes.Span);
            progress = progress with { Parts = progress.Parts + 1, Bytes = progress.Bytes + bytes.Length };
            if (Journal is not null)
            {
                file.Sync();
                Journal.Save(progress);
            }

            fetched(bytes.Length);
        }

        return progress;
    }
}
