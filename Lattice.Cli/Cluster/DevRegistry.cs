namespace Lattice.Cli.Cluster;

/// <summary>
/// The running instances of <c>lattice dev</c>, so that other commands of their user find them. Each has a file with its root folder, and
/// keeps it open. So the entry ends with the process, even if that is killed.
/// </summary>
internal sealed class DevRegistry(string folder)
{
    private const string Extension = ".root";

    /// <summary>The registry of the current user.</summary>
    public static DevRegistry OfUser()
    {
        string? runtime = Environment.GetEnvironmentVariable("XDG_RUNTIME_DIR");
        string parent = runtime is { Length: > 0 }
            ? runtime
            : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache");
        return new DevRegistry(Path.Combine(parent, "lattice", "dev"));
    }

    /// <summary>Returns the root folders of the running clusters.</summary>
    public string[] ListRoots()
    {
        var readable = new EnumerationOptions { IgnoreInaccessible = true };
        string[] files = Directory.Exists(folder) ? Directory.GetFiles(folder, $"*{Extension}", readable) : [];
        return [.. files.Select(RootIfRunning).OfType<string>().Order(StringComparer.Ordinal)];
    }

    /// <summary>Records a cluster until the result is disposed. Returns null if the user has no writable home folder.</summary>
    public IDisposable? TryAdd(string root)
    {
        string unfinished = Path.Combine(folder, $"{Guid.NewGuid():N}");
        FileStream? held = null;
        try
        {
            Directory.CreateDirectory(folder);
            File.WriteAllText(unfinished, root);
            held = new FileStream(unfinished, FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete);
            File.Move(unfinished, unfinished + Extension);
            return held;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            held?.Dispose();
            return null;
        }
    }

    private static string? RootIfRunning(string file)
    {
        try
        {
            return TryDeleteUnused(file) ? null : File.ReadAllText(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Another command deletes the file, or it belongs to another user.
            return null;
        }
    }

    private static bool TryDeleteUnused(string file)
    {
        try
        {
            using var unused = new FileStream(file, FileMode.Open, FileAccess.ReadWrite, FileShare.None, 1, FileOptions.DeleteOnClose);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }
}
