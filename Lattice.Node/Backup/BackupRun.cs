using System.Globalization;
using Lattice.Archive.Backups;
using Lattice.Archive.Format;
using Lattice.Client;
using Lattice.Client.Core.Groups;
using Lattice.Core.State;
using Lattice.Grains.Access;
using Lattice.Node.Hosting;

namespace Lattice.Node.Backup;

/// <summary>A backup that is stored and checked.</summary>
/// <param name="Bytes">Size of its file.</param>
/// <param name="SnapshotBytes">Size of the snapshot in that file.</param>
public sealed record WrittenBackup(BackupManifest Manifest, long Bytes, long SnapshotBytes);

/// <summary>Takes one backup through a client: the snapshots on the nodes, then the file, then its check.</summary>
/// <param name="address">Where the backup goes, for messages.</param>
/// <param name="createOutput">Begins the file. It is called when the snapshots are taken.</param>
public sealed class BackupRun(string address, Func<IBackupOutput> createOutput, CancellationToken cancellation)
{
    // Bytes between two flushes. A single flush at the end of a large backup would delay the log of a node on the same disk.
    private const long FlushedTogether = 16 << 20;

    /// <summary>Null: the backup is of the cluster.</summary>
    public int? Node { get; init; }

    /// <summary>Whether snapshots are written that may be outdated, or have transactions in part.</summary>
    public bool IsForced { get; init; }

    /// <summary>
    /// The keys of the output, if the caller has neither chosen them nor taken them from the cluster's configuration. If the cluster has a
    /// key, the backup is refused unless it is encrypted with that.
    /// </summary>
    public ArchiveKeys? AssumedKeys { get; init; }

    public IPassProgress? Progress { get; init; }

    internal BackgroundWork Background { get; init; } = new();

    /// <param name="who">The caller, for the audit trail.</param>
    /// <param name="timeout">Time for which the snapshots are repeated until they are without doubt.</param>
    /// <exception cref="LatticeException">The cluster cannot deliver a backup.</exception>
    /// <exception cref="IOException">The file cannot be written.</exception>
    public async Task<WrittenBackup> RunAsync(LatticeClient client, string who, TimeSpan timeout)
    {
        await using var sources = new BackupSources(client, who);
        try
        {
            await RequireKeyOfClusterAsync(client);
            await sources.TakeAsync(Node, timeout, cancellation);
        }
        catch (LatticeAccessException e) when (e.Refusal is AccessRefusal.RoleTooLow or AccessRefusal.OutsideGrant)
        {
            // The first rejected call may need a lower role than the later ones.
            throw new LatticeAccessException(
                e.Refusal,
                "No backup was made: the role of the token is too low, because the call needs admin. "
                    + "'lattice token create NAME --role admin' on a node creates a token with that role.",
                e
            );
        }

        if (sources.Doubts != BackupDoubts.None && !IsForced)
        {
            throw new LatticeUnavailableException(
                $"No backup was made. {sources.Describe().DoubtNotice} Check 'lattice status' and try again. "
                    + "'lattice backup --force' saves what there is."
            );
        }

        return await StoreAsync(sources);
    }

    /// <summary>Writes snapshots that are taken already.</summary>
    internal async Task<WrittenBackup> StoreAsync(BackupSources sources)
    {
        try
        {
            WrittenBackup written = await WriteAsync(sources);
            sources.Stored();
            return written;
        }
        catch (Exception e) when (e is (IOException and not UnsyncedNameException) or UnauthorizedAccessException)
        {
            throw new IOException($"The backup could not be written to {address}: {e.Message} An earlier backup there is unchanged.", e);
        }
        catch (Exception e) when (e is BackupDamagedException or SnapshotCorruptException)
        {
            throw new LatticeUnavailableException(
                $"The data was damaged on its way from {(Node is null ? "the cluster" : $"node {Node}")}: {e.Message} "
                    + "Repeat the command; if it happens again, check the memory and the disk of this machine.",
                e
            );
        }
    }

    private async Task RequireKeyOfClusterAsync(LatticeClient client)
    {
        if (AssumedKeys is null)
        {
            return;
        }

        ClusterStatus status = await client.Administration.StatusAsync(BackupSources.StatusTimeoutMs, cancellation);
        string[] ofCluster = [.. status.Nodes.SelectMany(node => node.ArchiveKeyIds)];
        string? used = AssumedKeys.Ids is [var id, ..] ? id.ToString("x16", CultureInfo.InvariantCulture) : null;
        if (ofCluster.Length > 0 && !ofCluster.Contains(used, StringComparer.Ordinal))
        {
            throw new IOException(
                "No backup was made: the cluster has an encryption key, and the backup would not use it. "
                    + "Give a copy of its [archive] key_file with --key-file, or choose --unencrypted."
            );
        }
    }

    private async Task<WrittenBackup> WriteAsync(BackupSources sources)
    {
        BackupManifest manifest = sources.Describe();
        using IBackupOutput output = createOutput();
        using var writer = new BackupWriter(output, manifest);
        long flushedBytes = 0;
        Progress?.Begin($"Backing up {manifest.Source}", sources.EstimatedBytes);
        await sources.CopyAsync(Append, cancellation);
        await CheckAsync(writer.Finish(), writer);
        output.Commit();
        return new WrittenBackup(manifest, writer.Bytes, writer.SnapshotBytes);

        void Append(ReadOnlySpan<byte> bytes)
        {
            writer.Append(bytes);
            Progress?.Report(writer.SnapshotBytes);
            if (writer.SnapshotBytes - flushedBytes >= FlushedTogether)
            {
                output.Sync();
                flushedBytes = writer.SnapshotBytes;
            }
        }
    }

    /// <summary>Reads the file back at low priority, since a node may run on this machine.</summary>
    private async Task CheckAsync(BackupFile file, BackupWriter writer)
    {
        Progress?.Begin("Checking the backup", writer.SnapshotBytes);
        await Background.RunAsync(() =>
        {
            BackupReader.VerifyWritten(file, writer, Report);
            return true;
        });

        void Report(long bytes)
        {
            cancellation.ThrowIfCancellationRequested();
            Progress?.Report(bytes);
        }
    }
}
