namespace Lattice.Core.Log;

/// <summary>
/// Durable data in the write-ahead log is damaged or missing. Nothing on disk was changed. The node must not continue without it:
/// it may have acknowledged the lost records.
/// </summary>
public sealed class LogCorruptException : IOException
{
    internal LogCorruptException(string file, long offset, string what)
        : base(
            $"The write-ahead log is corrupt: {file} at offset {offset}: {what} "
                + "This node may have acknowledged the damaged records, so it must not continue; nothing on disk was changed. "
                + "Check the disk, keep a copy of the wal directory for analysis, then empty that directory and start the node again: "
                + "it rejoins as a new incarnation and gets its data from the other members. If it has no other members, restore a backup."
        )
    {
        File = file;
        Offset = offset;
        What = what;
    }

    /// <summary>Path of the damaged segment.</summary>
    internal string File { get; }

    /// <summary>Offset in the file at which the damage begins.</summary>
    internal long Offset { get; }

    /// <summary>The damage, without the file name and the advice in <see cref="Exception.Message"/>.</summary>
    internal string What { get; }
}

/// <summary>A newer version of Lattice wrote the write-ahead log in a format that this version does not know.</summary>
public sealed class LogVersionException : IOException
{
    internal LogVersionException(string file, uint version)
        : base(
            $"The write-ahead log segment {file} has format version {version}; this version of Lattice reads up to "
                + $"{SegmentHeader.Version}. "
                + "Nothing on disk was changed. Start the node with the version of Lattice that last ran on this "
                + "data directory, or a newer one."
        )
    {
        File = file;
        Version = version;
    }

    /// <summary>Path of the segment.</summary>
    internal string File { get; }

    /// <summary>Format version found.</summary>
    internal uint Version { get; }
}
