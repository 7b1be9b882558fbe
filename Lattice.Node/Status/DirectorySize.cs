using Lattice.Core.Disk;

namespace Lattice.Node.Status;

/// <summary>
/// Total size of the files below a directory. Cached for ten seconds because there can be thousands of files and status requests
/// are frequent.
/// </summary>
internal sealed class DirectorySize(IDisk disk, string directory, TimeProvider time)
{
    private static readonly TimeSpan Kept = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private long? _countedAt;
    private long _bytes;

    /// <summary>The size in bytes, up to ten seconds old.</summary>
    public long Bytes
    {
        get
        {
            lock (_gate)
            {
                if (_countedAt is not { } at || time.GetElapsedTime(at) >= Kept)
                {
                    _bytes = disk.UsedBytes(directory);
                    _countedAt = time.GetTimestamp();
                }

                return _bytes;
            }
        }
    }
}
