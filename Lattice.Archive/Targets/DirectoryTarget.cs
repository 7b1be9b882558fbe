using Lattice.Core.Disk;

namespace Lattice.Archive.Targets;

/// <summary>Objects as files. The directory is never created: without it, its volume is probably not mounted.</summary>
internal sealed class DirectoryTarget(string root) : IArchiveTarget
{
    private const string Unfinished = ".unfinished";

    private static readonly PhysicalDisk Disk = new();
    private static readonly TimeSpan LongestWrite = TimeSpan.FromDays(1);

    /// <summary>
    /// Whether a listing returns only durable names. A writer may have named an object, and then died or failed at the sync of its folder.
    /// </summary>
    public bool SyncsListings { get; init; }

    /// <summary>Opens a directory, and closes it. Tests replace it by a model of the cache of NFS.</summary>
    public Action<string> OpenFolder { get; init; } = static path => Directory.EnumerateFileSystemEntries(path).GetEnumerator().Dispose();

    public Task<bool> CreateAsync(string name, ArraySegment<byte> content, CancellationToken cancellation) =>
        RunAsync(name, () => Create(name, content), cancellation);

    public Task<byte[]?> ReadAsync(string name, CancellationToken cancellation) =>
        RunAsync(name, () => IfFound(() => File.ReadAllBytes(Path.Combine(root, name))), cancellation);

    public Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellation) =>
        RunAsync<IReadOnlyList<string>>(folder, () => IfFound(() => List(folder)) ?? [], cancellation);

    public Task<IReadOnlyList<string>> ListEmptyAsync(string folder, CancellationToken cancellation) =>
        RunAsync<IReadOnlyList<string>>(folder, () => IfFound(() => ListEmpty(folder)) ?? [], cancellation);

    public Task DeleteAsync(string name, CancellationToken cancellation) => RunAsync(name, () => Delete(name), cancellation);

    public void Dispose() { }

    private string[] List(string folder)
    {
        string path = Path.Combine(root, folder);
        string[] names = [.. Directory.EnumerateFileSystemEntries(path).Select(entry => Path.GetFileName(entry))];
        try
        {
            if (SyncsListings)
            {
                SyncUpToRoot(folder);
            }
        }
        catch (IOException e) when (e is not DiskFailedException && !Directory.Exists(path))
        {
            throw new DirectoryNotFoundException($"The directory {path} has been deleted.", e);
        }

        return names;
    }

    private string[] ListEmpty(string folder)
    {
        IEnumerable<FileInfo> files = new DirectoryInfo(Path.Combine(root, folder)).EnumerateFiles();
        return [.. files.Where(file => file is { Exists: true, Length: 0 }).Select(file => file.Name)];
    }

    // File.Exists would take every error for absence, and the archive would then delete what seems unused.
    private T? IfFound<T>(Func<T> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            RequireRoot();
            return null;
        }
    }

    private bool Create(string name, ArraySegment<byte> content)
    {
        string path = Path.Combine(root, name);
        string written = Path.Combine(root, Guid.NewGuid().ToString("N") + Unfinished);
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            BufferSize = 0,
        };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;
        }

        try
        {
            using (var file = new FileStream(written, options))
            {
                file.Write(content);
                DiskSync.SyncFile(file);
            }

            GiveToOwnerOfRoot(written);
            CreateFolders(Path.GetDirectoryName(path)!);
            bool isNew = ExclusiveName.TryGive(written, path);
            SyncUpToRoot(Path.GetDirectoryName(name)!);
            return isNew;
        }
        finally
        {
            File.Delete(written);
        }
    }

    /// <summary>Syncs a folder and those above it. An earlier attempt may have created one of them, and failed at its sync.</summary>
    private void SyncUpToRoot(string lowest)
    {
        for (string? folder = lowest; folder is not null; folder = Path.GetDirectoryName(folder))
        {
            DiskSync.SyncDirectory(Path.Combine(root, folder));
        }
    }

    /// <summary>A command that runs as root must not leave files or folders that the nodes' user cannot use.</summary>
    private static void GiveToOwnerOfRoot(string path)
    {
        if (OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess)
        {
            FileOwner.TakeFromParent(path);
            if (Directory.Exists(path))
            {
                File.SetUnixFileMode(path, File.GetUnixFileMode(Path.GetDirectoryName(path)!));
            }
        }
    }

    // The root may have gone while the file was written.
    private void CreateFolders(string folder)
    {
        if (!Directory.Exists(folder))
        {
            RequireRoot();
            CreateFolders(Path.GetDirectoryName(folder)!);
            Disk.CreateDirectory(folder);
            GiveToOwnerOfRoot(folder);
        }
    }

    private void RequireRoot()
    {
        if (!Directory.Exists(root))
        {
            throw new DirectoryNotFoundException($"The directory {root} does not exist. Create it, or mount its volume.");
        }
    }

    /// <summary>
    /// NFS remembers for up to a minute that a name is absent, so a node would overlook a seal. Opening a directory makes it ask the server
    /// whether that has changed, and forget those names (close-to-open consistency). A folder may be such a name too, so the root is first.
    /// </summary>
    private void RefreshFoldersAbove(string name)
    {
        string folder = root;
        try
        {
            foreach (string next in name.Split('/'))
            {
                OpenFolder(folder);
                folder = Path.Combine(folder, next);
            }
        }
        catch (DirectoryNotFoundException)
        {
            // The folder above has just been refreshed, so this one is absent on the server too.
            RequireRoot();
        }
    }

    private bool Delete(string name)
    {
        if (File.Exists(Path.Combine(root, name)))
        {
            File.Delete(Path.Combine(root, name));
        }

        for (string? folder = Path.GetDirectoryName(name); folder is { Length: > 0 }; folder = Path.GetDirectoryName(folder))
        {
            string path = Path.Combine(root, folder);
            if (!Directory.Exists(path) || Directory.EnumerateFileSystemEntries(path).Any())
            {
                break;
            }

            Directory.Delete(path);
        }

        // Those of processes that died while they wrote.
        foreach (FileInfo left in new DirectoryInfo(root).EnumerateFiles("*" + Unfinished))
        {
            if (DateTime.UtcNow - left.LastWriteTimeUtc > LongestWrite && left.Exists)
            {
                left.Delete();
            }
        }

        return true;
    }

    // On a thread of its own, because a network file system may never return.
    private Task<T> RunAsync<T>(string name, Func<T> work, CancellationToken cancellation) =>
        Task
            .Factory.StartNew(
                () =>
                {
                    try
                    {
                        RequireRoot();
                        RefreshFoldersAbove(name);
                        return work();
                    }
                    catch (UnauthorizedAccessException e)
                    {
                        throw new IOException(e.Message, e);
                    }
                },
                cancellation,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            )
            .WaitAsync(cancellation);
}
