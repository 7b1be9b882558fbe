using System.Text;

namespace Lattice.Core.Disk;

/// <summary>Text files that are read and replaced as a whole.</summary>
public static class SmallFiles
{
    /// <summary>Suffix of a file while it is written.</summary>
    public const string Unfinished = ".tmp";

    /// <summary>Reads the beginning of a file; null if it does not exist.</summary>
    public static string? ReadText(this IDisk disk, string path, int maxBytes)
    {
        if (!disk.Exists(path))
        {
            return null;
        }

        using IDiskFile file = disk.Open(path, DiskFileMode.Read);
        byte[] content = new byte[Math.Min(file.Length, maxBytes)];
        return Encoding.UTF8.GetString(content, 0, file.Read(0, content));
    }

    /// <summary>Creates or replaces a file atomically and durably.</summary>
    public static void ReplaceText(this IDisk disk, string path, string text)
    {
        disk.Delete(path + Unfinished);
        using (IDiskFile file = disk.Open(path + Unfinished, DiskFileMode.Create))
        {
            file.Write(0, Encoding.UTF8.GetBytes(text));
            file.Sync();
        }

        disk.Rename(path + Unfinished, path);
        disk.SyncDirectory(Path.GetDirectoryName(path)!);
    }
}
