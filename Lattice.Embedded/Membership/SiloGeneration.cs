using System.Globalization;
using Lattice.Core.Disk;

namespace Lattice.Embedded.Membership;

/// <summary>
/// Persistent generation of this node's silo. Orleans distinguishes the instances of a silo by generation; the highest one is
/// current. Orleans derives it from the clock. A node whose clock was ahead once would count as an older instance until real time
/// catches up. The file <c>generation</c> in the data directory stores the last generation, and each start exceeds it.
/// </summary>
internal static class SiloGeneration
{
    public const string FileName = "generation";

    /// <summary>Longest decimal 32-bit number, and a newline.</summary>
    private const int MaxBytes = 11;

    /// <summary>Allocates the generation of a new silo instance. It is higher than all earlier ones, and durable on return.</summary>
    /// <param name="disk">The disk.</param>
    /// <param name="directory">Data directory, locked by the caller.</param>
    /// <param name="clock">Generation derived from the clock.</param>
    /// <param name="listed">Returns the latest generation in the membership database; 0: none. Called only if the file is
    /// missing, for example after an upgrade from version 0.1.</param>
    public static int Next(IDisk disk, string directory, int clock, Func<int> listed)
    {
        string path = Path.Combine(directory, FileName);
        int next = Math.Max((Load(disk, path) is > 0 and var last ? last : listed()) + 1, clock);
        try
        {
            disk.ReplaceText(path, string.Create(CultureInfo.InvariantCulture, $"{next}\n"));
        }
        catch (DiskFullException)
        {
            // A node must start on a full volume, because its compaction frees space. This generation is not stored, so the next
            // one is higher only if the clock advances.
            disk.Delete(path + SmallFiles.Unfinished);
        }

        return next;
    }

    // A damaged file counts as missing, because the generation from the clock is almost always high enough.
    private static int Load(IDisk disk, string path) =>
        int.TryParse(disk.ReadText(path, MaxBytes)?.TrimEnd('\n'), NumberStyles.None, CultureInfo.InvariantCulture, out int last)
        && last < int.MaxValue
            ? last
            : 0;
}
