namespace Lattice.Node.Status;

/// <summary>
/// Total size of the files below a directory. Cached for ten seconds because there can be thousands of files and status requests
/// are frequent.
/// </summary>
internal sealed class DirectorySize(string directory, TimeProvider time)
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
                    _bytes = Count();
                    _countedAt = time.GetTimestamp();
                }

                return _bytes;
            }
        }
    }

    private long Count()
    {
        long sum = 0;
        foreach (FileInfo file in new DirectoryInfo(directory).EnumerateFiles("*", SearchOption.AllDirectories))
        {
            try
            {
                sum += file.Length;
            }
            catch (FileNotFoundException)
            {
                // Files of the state engine are created and deleted during the enumeration.
                continue;
            }
        }

        return sum;
    }
}
