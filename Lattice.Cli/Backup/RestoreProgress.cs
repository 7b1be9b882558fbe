using Lattice.Cli.Output;
using Lattice.Core.Disk;
using Lattice.Protocol;

namespace Lattice.Cli.Backup;

/// <summary>Shows how far a restore has read its files, and ends each read with an exception once the command is interrupted.</summary>
internal sealed class RestoreProgress(Shell shell, CancellationToken cancellation) : IDisposable
{
    private TransferProgress? _pass;

    public BackupFile Watch(BackupFile backup) =>
        backup with
        {
            Open = () => new WatchedStream(backup.Open(), Begin("Reading the backup")),
        };

    /// <summary>Opens the snapshot file that the restore has written.</summary>
    public IDiskFile OpenSnapshot(string path)
    {
        IDiskFile file = new PhysicalDisk().Open(path, DiskFileMode.Read);
        return new WatchedFile(file, Begin("Checking the restored snapshot", file.Length));
    }

    public void ThrowIfInterrupted() => cancellation.ThrowIfCancellationRequested();

    public void Dispose() => _pass?.Done();

    /// <summary>Returns the action that takes the length of each read.</summary>
    private Action<int> Begin(string what, long expectedBytes = 0)
    {
        _pass?.Done();
        TransferProgress pass = _pass = new TransferProgress(shell, what) { ExpectedBytes = expectedBytes };
        long bytes = 0;
        return read =>
        {
            ThrowIfInterrupted();
            pass.Report(bytes += read);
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

    private sealed class WatchedFile(IDiskFile file, Action<int> advance) : ReadOnlyFile
    {
        public override long Length => file.Length;

        public override int Read(long offset, Span<byte> buffer)
        {
            int read = file.Read(offset, buffer);
            advance(read);
            return read;
        }

        public override void Dispose() => file.Dispose();
    }
}
