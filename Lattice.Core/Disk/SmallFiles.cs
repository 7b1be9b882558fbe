using System.IO.Hashing;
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

    /// <summary>Reads a file of <see cref="ReplaceCheckedLine"/>; null if it is missing or damaged.</summary>
    public static string? ReadCheckedLine(this IDisk disk, string path, int maxBytes) =>
        disk.ReadText(path, maxBytes)?.Split('\n') is [var line, var checksum, ""] && checksum == ChecksumOf(line) ? line : null;

    /// <summary>Like <see cref="ReplaceText"/>, for one line. A second one has its checksum.</summary>
    public static void ReplaceCheckedLine(this IDisk disk, string path, string line) =>
        disk.ReplaceText(path, $"{line}\n{ChecksumOf(line)}\n");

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

    private static string ChecksumOf(string line) => Convert.ToHexStringLower(XxHash3.Hash(Encoding.UTF8.GetBytes(line)));
}
