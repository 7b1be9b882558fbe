using System.Globalization;
using Lattice.Core.Disk;
using Lattice.Core.Snapshots;
using Lattice.Core.Startup;

namespace Lattice.Core.Maintenance;

/// <summary>Deletes old snapshot files. A file in the data directory lists those that no operator has asked for. Not thread-safe.</summary>
internal sealed class SnapshotRetention(IDisk disk, NodeCoreOptions options, string directory)
{
    private const int MaxListBytes = 32 << 10;

    private readonly string _list = Path.Combine(options.DataDirectory, "automatic-snapshots");

    /// <summary>Numbers of the existing snapshot files, in ascending order.</summary>
    public IEnumerable<ulong> Numbers()
    {
        IReadOnlyList<string> names = disk.List(directory);
        IEnumerable<string> numbers = names
            .Where(name => name.StartsWith("snapshot-", StringComparison.Ordinal) && name.EndsWith(".snap", StringComparison.Ordinal))
            .Select(name => name["snapshot-".Length..^".snap".Length]);

        // An operator's copy such as snapshot-1.snap is not the node's file with that number.
        return Parse(numbers).Distinct().Where(number => names.Contains(SnapshotFile.NameOf(number))).Order();
    }

    /// <summary>Notes who wanted a file that is about to be written. It replaces an earlier one with its number.</summary>
    public void Record(ulong number, bool isAutomatic)
    {
        ulong[] before = [.. Automatic()];
        if (isAutomatic != before.Contains(number))
        {
            IEnumerable<ulong> others = before.Intersect(Numbers()).Where(other => other != number);
            disk.ReplaceText(_list, string.Join('\n', isAutomatic ? others.Append(number) : others));
        }
    }

    /// <summary>Deletes all but the newest files.</summary>
    /// <param name="latest">The file that was written last. After a recovery that lost entries, its number is not the highest.</param>
    /// <param name="keepsAutomatic">Whether earlier automatic files stay like those of operators.</param>
    public void RemoveOld(ulong latest, bool keepsAutomatic)
    {
        ulong[] earlier = [.. Numbers().Where(number => number != latest)];
        IEnumerable<ulong> kept = earlier.Except(keepsAutomatic ? [] : Automatic()).TakeLast(options.KeepSnapshots - 1);
        Delete(earlier.Except(kept));
    }

    /// <summary>Deletes the automatic files except the last one that was written.</summary>
    public void RemoveEarlierAutomatic() => Delete([.. Automatic().Intersect(Numbers()).SkipLast(1)]);

    public void RemoveAllBut(ulong latest) => Delete([.. Numbers().Where(number => number != latest)]);

    private void Delete(IEnumerable<ulong> numbers)
    {
        foreach (ulong old in numbers)
        {
            disk.Delete(Path.Combine(directory, SnapshotFile.NameOf(old)));
            disk.SyncDirectory(directory);
        }
    }

    private static IEnumerable<ulong> Parse(IEnumerable<string> numbers) =>
        numbers
            .Select(text => ulong.TryParse(text, CultureInfo.InvariantCulture, out ulong number) ? number : 0)
            .Where(number => number > 0);

    /// <summary>In the order in which they were written.</summary>
    private IEnumerable<ulong> Automatic() => Parse(disk.ReadText(_list, MaxListBytes)?.Split('\n') ?? []);
}
