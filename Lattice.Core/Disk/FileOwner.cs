namespace Lattice.Core.Disk;

/// <summary>Changes owners and groups of files. Without the permission to do so, they stay the same.</summary>
public static class FileOwner
{
    /// <summary>Returns the id of the user that owns a file or directory.</summary>
    public static uint UserOf(string path) => Posix.OwnerOf(path).User;

    /// <summary>Gives a file the group of its directory, so that the members of that group can read it.</summary>
    public static void TakeGroupOfFolder(string file)
    {
        (uint user, _) = Posix.OwnerOf(file);
        (_, uint group) = Posix.OwnerOf(Path.GetDirectoryName(Path.GetFullPath(file))!);
        Posix.SetOwner(file, user, group);
    }

    /// <summary>Gives a file or directory the owner and the group of its parent, but keeps its permissions.</summary>
    public static void TakeFromParent(string path)
    {
        (uint user, uint group) = Posix.OwnerOf(Path.GetDirectoryName(path)!);
        Posix.SetOwner(path, user, group);
    }

    /// <summary>
    /// Gives a directory and all its contents the owner and the group of another directory, and the directory itself its
    /// permissions, without those of other users.
    /// </summary>
    internal static void Copy(string from, string to)
    {
        (uint user, uint group) = Posix.OwnerOf(from);
        foreach (string path in Directory.EnumerateFileSystemEntries(to, "*", SearchOption.AllDirectories).Prepend(to))
        {
            Posix.SetOwner(path, user, group);
        }

        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(to, File.GetUnixFileMode(from) & ~OtherUsers.All);
        }
    }
}
