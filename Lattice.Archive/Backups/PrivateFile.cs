namespace Lattice.Archive.Backups;

/// <summary>Creates files with cluster data that only their owner can read.</summary>
public static class PrivateFile
{
    /// <summary>
    /// Creates the file, or truncates the rest of an earlier attempt. Other processes cannot write to it while it is open.
    /// </summary>
    public static FileStream Open(string path)
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.OpenOrCreate,
            Access = FileAccess.ReadWrite,
            // Windows would otherwise refuse to delete an unfinished file while it is open.
            Share = FileShare.Read | FileShare.Delete,
        };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        var file = new FileStream(path, options);
        file.SetLength(0);
        return file;
    }

    /// <summary>Opens a file that its writer may still have open, to verify it. On Windows, <c>File.OpenRead</c> would fail.</summary>
    internal static FileStream OpenRead(string path) => new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
}
