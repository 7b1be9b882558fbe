using System.Globalization;
using Lattice.Cli.Applications;
using Lattice.Core.Disk;
using Lattice.Core.Maintenance;
using Lattice.Core.Reports;
using Lattice.Core.Snapshots;
using Lattice.Silo.Configuration;
using Lattice.Silo.Divergences;

namespace Lattice.Cli.Backup;

/// <summary>Options of a restore.</summary>
/// <param name="Force">Whether to accept a backup of another node, or of another cluster with the same name.</param>
/// <param name="NewMembers">Whether the peers in the node's settings replace the members in the backup.</param>
/// <param name="IsCopy">Whether the result is a cluster of its own, with the name in the node's settings. Needs new members.</param>
internal readonly record struct RestoreOptions(bool Force, bool NewMembers, bool IsCopy = false);

/// <summary>
/// Replaces a node's data by a backup. The new data directory is prepared and verified beside the old one, and then swapped with
/// it. It has no identity file: the node starts as a new incarnation, without a vote until it has caught up with the others.
/// </summary>
internal sealed class NodeRestore(RestoreProgress progress)
{
    private static readonly PhysicalDisk Disk = new();

    /// <summary>Restores a node.</summary>
    /// <param name="settings">Settings of the node.</param>
    /// <param name="archive">The backup.</param>
    /// <param name="options">Options of the command.</param>
    /// <param name="now">Current time.</param>
    /// <exception cref="CommandFailedException">The restore was refused. Nothing was changed.</exception>
    /// <exception cref="OperationCanceledException">The command was interrupted. Nothing was changed.</exception>
    public RestoreReport Run(NodeSettings settings, BackupFile archive, RestoreOptions options, DateTimeOffset now)
    {
        archive = progress.Watch(archive);
        string data = Path.TrimEndingDirectorySeparator(Path.GetFullPath(settings.Storage.DataDirectory));

        // A link to another volume is kept.
        data = Directory.Exists(data)
            ? Path.TrimEndingDirectorySeparator(Directory.ResolveLinkTarget(data, returnFinalTarget: true)?.FullName ?? data)
            : data;
        if (!archive.Exists)
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"The backup {archive.Name} does not exist. The weekly maintenance keeps the latest one of each node in "
                    + "/var/backups/latest. A backup of the cluster or of another node (--force) works too. Nothing was changed."
            );
        }

        if (DriveInfo.GetDrives().Any(d => Path.TrimEndingDirectorySeparator(d.Name) == data))
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"{data} is the mount point of a volume, so it cannot be replaced by the restored directory. "
                    + $"Set [storage] data_dir to a directory on that volume in {settings.File}, for example {data}/data, and "
                    + "repeat the command. The present data stays where it is. Nothing was changed."
            );
        }

        if (Directory.Exists(data))
        {
            using DataDirectoryLock held = Lock(settings.Node, data);
            return Replace(settings, data, held, archive, options, now);
        }

        return CreateAndReplace(settings, data, archive, options, now);
    }

    /// <summary>Fails as <see cref="Run"/> would, before a long preparation.</summary>
    public static void ThrowIfRunning(NodeSettings settings)
    {
        if (Directory.Exists(settings.Storage.DataDirectory))
        {
            Lock(settings.Node, settings.Storage.DataDirectory).Dispose();
        }
    }

    /// <summary>Creates the data directory first, for its lock: it blocks a second restore and the start of the node.</summary>
    private RestoreReport CreateAndReplace(
        NodeSettings settings,
        string data,
        BackupFile archive,
        RestoreOptions options,
        DateTimeOffset now
    )
    {
        try
        {
            Disk.CreateDirectory(data);
            TakeOwnerOfParent(data);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"Node {settings.Node} was not restored. {data} could not be created: {e.Message}",
                e
            );
        }

        using DataDirectoryLock held = Lock(settings.Node, data);
        try
        {
            RestoreReport report = Replace(settings, data, held, archive, options, now);
            RemoveUnused(report.Aside!);
            return report with { Aside = null };
        }
        catch (Exception e) when (e is CommandFailedException or OperationCanceledException)
        {
            held.AllowRemoval();
            RemoveUnused(data);
            throw;
        }
    }

    /// <summary>Deletes a directory that contains only the lock file.</summary>
    private static void RemoveUnused(string directory)
    {
        if (Directory.EnumerateFileSystemEntries(directory).All(path => Path.GetFileName(path) == DataDirectoryLock.FileName))
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    private static DataDirectoryLock Lock(int node, string data)
    {
        try
        {
            return DataDirectoryLock.Acquire(data);
        }
        catch (DataDirectoryInUseException e)
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"Node {node} is running, or another restore is in progress: {data} is in "
                    + $"use{(e.ProcessId is { } id ? string.Create(CultureInfo.InvariantCulture, $" by process {id}") : "")}. "
                    + $"Stop the node first ('systemctl stop lattice@{node}' or 'lattice stop {node}'), or wait for the "
                    + $"other restore. Nothing was changed.",
                e
            );
        }
    }

    private RestoreReport Replace(
        NodeSettings settings,
        string data,
        DataDirectoryLock held,
        BackupFile archive,
        RestoreOptions options,
        DateTimeOffset now
    )
    {
        string stamp = now.UtcDateTime.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        string prepared = data + ".restoring";
        string aside = UnusedName($"{data}.before-restore-{stamp}");
        try
        {
            ClearStaging(prepared, aside);
            string snapshots = Path.Combine(prepared, "snapshots");
            Directory.CreateDirectory(snapshots);
            BackupManifest? announced = BackupArchive.PeekManifest(archive);
            if (announced is not null)
            {
                RestoreChecks.RequireFit(settings, announced, archive.Name, options);
            }

            (BackupArchive.Content content, string snapshot) = Extract(settings, archive, announced, snapshots, options);
            RestoreChecks.RequireFit(settings, content.Manifest, archive.Name, options);
            (int[] members, uint[] groups) = Describe(snapshot);
            Disk.Link(snapshot, Path.Combine(snapshots, SnapshotFile.LatestName));
            Disk.SyncDirectory(snapshots);
            Disk.SyncDirectory(prepared);
            CopyOwner(Directory.Exists(data) ? data : Path.GetDirectoryName(data)!, prepared);
            progress.ThrowIfInterrupted();
            held.AllowRemoval();
            string? former = DirectorySwap.Replace(prepared, data, UnusedName(aside));
            SyncRestored(settings.Node, data);
            RecordClearedDivergence(settings, former, now);
            return new RestoreReport(settings.Node, archive.Name, content.Manifest, data, former) { Members = members, Groups = groups };
        }
        catch (BackupDamagedException e)
        {
            ClearStaging(prepared, aside);
            throw new CommandFailedException(ExitCodes.Negative, $"{e.Message} Nothing was changed.", e);
        }
        catch (Exception e) when (e is CommandFailedException or OperationCanceledException)
        {
            ClearStaging(prepared, aside);
            throw;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            ClearStaging(prepared, aside);
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"Node {settings.Node} was not restored. Its data in {data} is unchanged: {e.Message}",
                e
            );
        }
    }

    private (BackupArchive.Content Content, string Snapshot) Extract(
        NodeSettings settings,
        BackupFile archive,
        BackupManifest? announced,
        string snapshots,
        RestoreOptions options
    )
    {
        if (options.NewMembers)
        {
            return BackupArchive.ExtractShare(
                archive,
                snapshots,
                settings.Node,
                [settings.Node, .. settings.Cluster.Peers.Select(p => p.Id)],
                progress.OpenSnapshot,
                options.IsCopy ? new ClusterCopy(settings.Cluster.Name, ApplicationRecords.LeadsToSilos) : null
            );
        }

        return announced is { IsOfCluster: true }
            ? BackupArchive.ExtractShare(archive, snapshots, settings.Node, newMembers: null, progress.OpenSnapshot)
            : BackupArchive.Extract(archive, snapshots, Disk.FreeBytes(snapshots), progress.OpenSnapshot);
    }

    private static void SyncRestored(int node, string data)
    {
        try
        {
            Disk.SyncDirectory(Path.GetDirectoryName(Path.GetFullPath(data))!);
        }
        catch (IOException e)
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"Node {node} was restored to {data}, but a power failure may undo it: {e.Message} Check the disk, and run 'sync' before "
                    + "you start the node.",
                e
            );
        }
    }

    /// <summary>Returns the voters and the groups in a snapshot.</summary>
    private static (int[] Members, uint[] Groups) Describe(string snapshot)
    {
        using SnapshotFileReader reader = SnapshotFile.Open(Disk, snapshot);
        return (
            [.. reader.Sections.SelectMany(s => reader.ReadMetadata(s).Configuration.Voters).Distinct().Order()],
            [.. reader.Sections.Select(s => s.Group).Order()]
        );
    }

    /// <summary>If the node had diverged, leaves a note with which it reports the end of the incident after its start.</summary>
    private static void RecordClearedDivergence(NodeSettings settings, string? former, DateTimeOffset now)
    {
        if (
            former is null
            || !DivergenceReportFile.TryRead(Disk, Path.Combine(former, DivergenceReportFile.FileName), out DivergenceReport? report, out _)
        )
        {
            return;
        }

        try
        {
            ClearedDivergence.Save(settings, Shell.Operator, now, report);
        }
        catch (IOException)
        {
            // The restore succeeded. Only the end of the incident is not reported.
        }
    }

    /// <summary>
    /// Clears the directory in which a restore is prepared. An interrupted restore may have left the node's former data there.
    /// Such data has a lock file, and is kept.
    /// </summary>
    private static void ClearStaging(string prepared, string aside)
    {
        if (File.Exists(Path.Combine(prepared, DataDirectoryLock.FileName)))
        {
            Directory.Move(prepared, UnusedName(aside));
        }
        else if (Directory.Exists(prepared))
        {
            Directory.Delete(prepared, recursive: true);
        }
    }

    /// <summary>Gives the new directory the owner of the old one: the restore may run as another user than the service.</summary>
    private static void CopyOwner(string from, string to)
    {
        if (OperatingSystem.IsLinux() && Directory.Exists(from))
        {
            FileOwner.Copy(from, to);
        }
    }

    private static void TakeOwnerOfParent(string directory)
    {
        if (OperatingSystem.IsLinux())
        {
            FileOwner.TakeFromParent(directory);
        }
    }

    private static string UnusedName(string name)
    {
        string free = name;
        for (int i = 2; Directory.Exists(free); i++)
        {
            free = string.Create(CultureInfo.InvariantCulture, $"{name}-{i}");
        }

        return free;
    }
}
