using System.Globalization;
using Lattice.Core.Disk;
using Lattice.Core.Snapshots;

namespace Lattice.Core.Reports;

/// <summary>Data retained from a diverged node.</summary>
/// <param name="Dropped">Files and folders, relative to <paramref name="Folder"/>, that were deleted to save space.</param>
public sealed record RetainedData(string Folder, long Bytes, IReadOnlyList<string> Dropped);

/// <summary>
/// The data of a diverged node that is kept for analysis, of one incident at a time. It is complete until the node has been rebuilt,
/// and is then trimmed to a maximum size. The report is always kept.
/// </summary>
public sealed class DivergedData(IDisk disk, string dataDirectory)
{
    /// <summary>Name of the folder in the data directory.</summary>
    public const string FolderName = "divergence";

    private const long LargeBytes = 1 << 20;
    private const string Log = "wal";
    private const string Snapshots = "snapshots";
    private const string State = "state";
    private const string Report = DivergenceReportFile.FileName;

    private readonly string _folder = Path.Combine(dataDirectory, FolderName);

    private IEnumerable<string> Incidents => disk.Directories.List(_folder).Select(name => Path.Combine(_folder, name));

    /// <summary>The path of the report that was moved aside last; null if there is none.</summary>
    public string? FindReport() => Incidents.Select(incident => Path.Combine(incident, Report)).LastOrDefault(disk.Exists);

    /// <summary>Returns the folder of the kept data if it takes enough space to matter on a full volume; null otherwise.</summary>
    public string? FindLargeFolder()
    {
        try
        {
            return Incidents.LastOrDefault() is { } incident && SizeOf(incident) >= LargeBytes ? incident : null;
        }
        catch (IOException)
        {
            // The files are being trimmed or deleted at this moment. The next call sees what is left.
            return null;
        }
    }

    /// <summary>
    /// Moves the data and the report of a node that has closed its files aside, and deletes the data of an earlier incident. After a
    /// crash, another call completes the work.
    /// </summary>
    /// <param name="withSnapshots">False: the snapshot files stay in the data directory.</param>
    /// <returns>The folder of this incident.</returns>
    public string MoveAside(DateTimeOffset now, bool withSnapshots = true)
    {
        string aside = PrepareFolder(now);

        // A node that has its report and its log does not start. Without the log it would, from whatever snapshot file is left.
        MoveDurably(withSnapshots ? [Snapshots, State] : [State], aside);
        MoveDurably([Log], aside);
        MoveDurably([Report], aside);
        return aside;
    }

    /// <summary>
    /// Deletes data above a maximum size. Only allowed after the node has been rebuilt: until then, no other replica may have a better
    /// copy.
    /// </summary>
    /// <param name="mostBytes">Maximum size of log, snapshots and state.</param>
    /// <returns>The remaining data; null: there is none.</returns>
    public RetainedData? Trim(long mostBytes)
    {
        if (Incidents.LastOrDefault() is not { } incident)
        {
            return null;
        }

        // The state is deleted last, because a part of it is useless.
        string[] leastUsefulFirst = [.. OldestFirst(incident, Snapshots), .. OldestFirst(incident, Log), Path.Combine(incident, State)];
        long left = SizeOf(incident) - SizeOf(Path.Combine(incident, Report));
        var dropped = new List<string>();
        foreach (string path in leastUsefulFirst.Where(Exists))
        {
            if (left <= mostBytes)
            {
                break;
            }

            left -= SizeOf(path);
            Delete(path);
            dropped.Add(Path.GetRelativePath(incident, path));
        }

        return new RetainedData(incident, SizeOf(incident), dropped);
    }

    private string PrepareFolder(DateTimeOffset now)
    {
        string aside = Path.Combine(_folder, now.ToString("yyyyMMddTHHmmss", CultureInfo.InvariantCulture));
        foreach (string incident in Incidents)
        {
            if (disk.Exists(Path.Combine(incident, Report)))
            {
                DeleteIncident(incident);
            }
            else
            {
                // An earlier call was interrupted. Its data belongs to this incident.
                aside = incident;
            }
        }

        disk.CreateDirectory(aside);
        return aside;
    }

    /// <summary>The report is deleted last: data without it would count as that of the present incident.</summary>
    private void DeleteIncident(string incident)
    {
        foreach (string name in disk.Directories.List(incident))
        {
            disk.Directories.Delete(Path.Combine(incident, name));
        }

        disk.SyncDirectory(incident);
        disk.Directories.Delete(incident);
    }

    private void MoveDurably(string[] names, string aside)
    {
        foreach (string name in names.Where(name => Exists(Path.Combine(dataDirectory, name))))
        {
            disk.Directories.Move(Path.Combine(dataDirectory, name), Path.Combine(aside, name));
        }

        disk.SyncDirectory(aside);
        disk.SyncDirectory(dataDirectory);
    }

    // The number in the name of a file grows with time, and may outgrow its leading zeros.
    private IEnumerable<string> OldestFirst(string incident, string folder) =>
        disk.List(Path.Combine(incident, folder))
            .OrderBy(name => name == SnapshotFile.LatestName)
            .ThenBy(name => name.Length)
            .Select(name => Path.Combine(incident, folder, name));

    private bool Exists(string path) => disk.Exists(path) || disk.Directories.Exists(path);

    private void Delete(string path)
    {
        if (disk.Exists(path))
        {
            disk.Delete(path);
        }
        else
        {
            disk.Directories.Delete(path);
        }
    }

    private long SizeOf(string path)
    {
        if (!disk.Exists(path))
        {
            return disk.List(path).Concat(disk.Directories.List(path)).Sum(name => SizeOf(Path.Combine(path, name)));
        }

        using IDiskFile file = disk.Open(path, DiskFileMode.Read);
        return file.Length;
    }
}
