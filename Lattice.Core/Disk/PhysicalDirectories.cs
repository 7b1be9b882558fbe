namespace Lattice.Core.Disk;

/// <summary>The directories of this machine. Stateless and thread-safe.</summary>
internal sealed class PhysicalDirectories : IDirectories
{
    public bool Exists(string path) => Directory.Exists(path);

    public IReadOnlyList<string> List(string path) =>
        Directory.Exists(path)
            ? [.. Directory.GetDirectories(path).Select(found => Path.GetFileName(found)).Order(StringComparer.Ordinal)]
            : [];

    // Unlike File.Move, this never falls back to a copy.
    public void Move(string from, string to) => Directory.Move(from, to);

    public bool TryExchange(string one, string other) => OperatingSystem.IsLinux() && Posix.TryExchange(one, other);

    public void Delete(string path)
    {
        if (Directory.Exists(path))
        {
            Directory.Delete(path, recursive: true);
        }
    }

    public IDirectoryLock Lock(string path)
    {
        var held = DataDirectoryLock.Acquire(path);
        try
        {
            RecordHolders.Close(path);
            return held;
        }
        catch
        {
            held.Dispose();
            throw;
        }
    }

    public string Resolve(string path)
    {
        string full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        string? target = Directory.Exists(full) ? Directory.ResolveLinkTarget(full, returnFinalTarget: true)?.FullName : null;
        return Path.TrimEndingDirectorySeparator(target ?? full);
    }

    public bool IsMountPoint(string path) => DriveInfo.GetDrives().Any(volume => Path.TrimEndingDirectorySeparator(volume.Name) == path);

    public void TakeOwnerOfParent(string path)
    {
        if (OperatingSystem.IsLinux())
        {
            FileOwner.TakeFromParent(path);
        }
    }

    public void CopyOwner(string from, string to)
    {
        if (OperatingSystem.IsLinux())
        {
            FileOwner.Copy(from, to);
        }
    }
}
