using Lattice.Archive.Backups;
using Lattice.Core.Disk;
using Lattice.Protocol;

namespace Lattice.Node.LifeCycle;

/// <summary>Reports how far a restore has read its files, and ends each read with an exception once the restore is cancelled.</summary>
internal sealed class RestoreProgress(IPassProgress? progress, CancellationToken cancellation)
{
    public BackupFile Watch(BackupFile backup) =>
        backup with
        {
            Open = () => new WatchedStream(backup.Open(), Begin("Reading the backup")),
        };

    public IDiskFile Watch(IDiskFile snapshot) => new ObservedFile(snapshot, Begin("Checking the restored snapshot", snapshot.Length));

    public void ThrowIfCancelled() => cancellation.ThrowIfCancellationRequested();

    /// <summary>Returns the action that takes the length of each read.</summary>
    private Action<int> Begin(string pass, long expectedBytes = 0)
    {
        progress?.Begin(pass, expectedBytes);
        long bytes = 0;
        return read =>
        {
            ThrowIfCancelled();
            bytes += read;
            progress?.Report(bytes);
        };
    }

    private sealed class WatchedStream(Stream input, Action<int> advance) : SequentialStream(FileAccess.Read)
    {
        public override int Read(Span<byte> buffer)
        {
            int read = input.Read(buffer);
            advance(read);
            return read;
        }

        public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

        protected override void Dispose(bool disposing)
        {
            input.Dispose();
            base.Dispose(disposing);
        }
    }
}
