using System.Globalization;
using Lattice.Core.Disk;

namespace Lattice.Core.Maintenance;

/// <summary>
/// Remembers over a restart how many bytes of deleted records each group still has on disk. It is only a hint for a compaction, so its
/// failures cost space and nothing else. Used by one thread.
/// </summary>
internal sealed class UnfreedBytesFile(IDisk disk, string dataDirectory)
{
    private const int MaxBytes = 64 << 10;

    private readonly string _path = Path.Combine(dataDirectory, "unfreed");
    private string _written = "";

    /// <summary>Returns the bytes by group.</summary>
    public Dictionary<uint, long> Read()
    {
        var bytesByGroup = new Dictionary<uint, long>();
        try
        {
            _written = disk.ReadText(_path, MaxBytes) ?? "";
        }
        catch (IOException)
        {
            // The space returns with the engine's own compactions.
        }

        foreach (string line in _written.Split('\n'))
        {
            if (
                line.Split(' ') is [var first, var second]
                && uint.TryParse(first, CultureInfo.InvariantCulture, out uint group)
                && uint.TryParse(second, CultureInfo.InvariantCulture, out uint mebibytes)
            )
            {
                bytesByGroup[group] = (long)mebibytes << 20;
            }
        }

        return bytesByGroup;
    }

    /// <summary>Writes a line for each group, with its number and whole MiB, unless the file has them.</summary>
    public void Write(IEnumerable<(uint Group, long Bytes)> groups)
    {
        string text = string.Concat(
            groups.Order().Select(each => string.Create(CultureInfo.InvariantCulture, $"{each.Group} {each.Bytes >> 20}\n"))
        );
        try
        {
            if (text != _written)
            {
                disk.ReplaceText(_path, text);
                _written = text;
            }
        }
        catch (IOException)
        {
            // The volume may be full. The next call tries again.
        }
    }
}
