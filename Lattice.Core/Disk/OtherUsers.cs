using System.Runtime.Versioning;

namespace Lattice.Core.Disk;

/// <summary>
/// Keeps records and secrets from users who are neither the owner of a file nor in its group. The group's members are operators. On
/// Windows, files inherit the access rules of their folder, and nothing here has an effect.
/// </summary>
public static class OtherUsers
{
    internal const UnixFileMode All = UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    /// <summary>Mode of new files.</summary>
    internal const UnixFileMode ClosedFile = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;

    /// <summary>Mode of new directories.</summary>
    internal const UnixFileMode ClosedDirectory = ClosedFile | UnixFileMode.UserExecute | UnixFileMode.GroupExecute;

    /// <summary>Takes all permissions on an existing file or directory from other users.</summary>
    /// <returns>False if this user is not the owner, or the file system cannot change modes.</returns>
    public static bool TryExclude(string path)
    {
        if (OperatingSystem.IsWindows() || (File.GetUnixFileMode(path) & All) == UnixFileMode.None)
        {
            return true;
        }

        try
        {
            File.SetUnixFileMode(path, File.GetUnixFileMode(path) & ~All);
            return true;
        }
        catch (Exception e) when (e is UnauthorizedAccessException or IOException)
        {
            return false;
        }
    }

    /// <summary>Creates or closes a directory in which a library creates files with modes of its own.</summary>
    /// <exception cref="IOException">Other users can enter the directory, and this user cannot change that.</exception>
    internal static void ExcludeFromDirectory(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path);
            return;
        }

        DirectoryInfo directory = Directory.CreateDirectory(path, ClosedDirectory);
        if (!TryExclude(path) && CanEnter(directory))
        {
            throw new IOException(
                $"Every user of this machine could read the records in {path}, and only its owner can change that. "
                    + $"Run 'sudo chown -R {Environment.UserName} {path}'. If its file system has no owners, mount it with the mode 0770."
            );
        }
    }

    [UnsupportedOSPlatform("windows")]
    private static bool CanEnter(DirectoryInfo directory) =>
        directory.UnixFileMode.HasFlag(UnixFileMode.OtherExecute) && (directory.Parent is not { } parent || CanEnter(parent));
}
