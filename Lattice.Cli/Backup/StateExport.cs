using Lattice.Archive.Backups;
using Lattice.Archive.Format;
using Lattice.Cli.Output;
using Lattice.Core.Replay;
using Lattice.Node.Backup;

namespace Lattice.Cli.Backup;

/// <summary>Writes a replayed state as a backup file, and checks that file.</summary>
internal static class StateExport
{
    /// <summary>The file is encrypted if there are <paramref name="keys"/>.</summary>
    public static void Write(
        Shell shell,
        RestoredState state,
        BackupManifest manifest,
        string file,
        CancellationToken cancellation,
        ArchiveKeys? keys = null
    )
    {
        using var store = new SealedFile(file);
        using IBackupOutput output = store.CreateOutput(keys ?? ArchiveKeys.None);
        Write(shell, state, manifest, output, cancellation);
    }

    public static WrittenBackup Write(
        Shell shell,
        RestoredState state,
        BackupManifest manifest,
        IBackupOutput output,
        CancellationToken cancellation
    )
    {
        using var backup = new BackupWriter(output, manifest);
        var progress = new TransferProgress(shell, "Writing the state");
        long bytes = 0;
        foreach (ReadOnlyMemory<byte> part in state.Parts())
        {
            backup.Append(part.Span);
            Advance(bytes += part.Length);
        }

        progress.Done();
        progress = new TransferProgress(shell, "Checking it") { ExpectedBytes = bytes };
        BackupReader.VerifyWritten(backup.Finish(), backup, Advance);
        progress.Done();
        output.Commit();
        return new WrittenBackup(manifest, backup.Bytes, backup.SnapshotBytes);

        void Advance(long done)
        {
            cancellation.ThrowIfCancellationRequested();
            progress.Report(done);
        }
    }
}
