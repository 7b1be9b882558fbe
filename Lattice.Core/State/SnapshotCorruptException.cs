namespace Lattice.Core.State;

/// <summary>A snapshot file or stream is damaged or incomplete.</summary>
public sealed class SnapshotCorruptException : Exception
{
    /// <summary>Creates the exception for a damaged stream.</summary>
    internal SnapshotCorruptException(string message, Exception? inner = null)
        : base(message, inner) { }

    /// <summary>Creates the exception for a damaged file.</summary>
    internal SnapshotCorruptException(string path, long offset, string what, Exception? inner = null)
        : base(
            $"The snapshot file {path} is damaged or incomplete at offset {offset}: {what} It cannot be restored, "
                + "and none of its data was used. Copy it again from its source, or create another snapshot.",
            inner
        )
    {
        Path = path;
        Offset = offset;
    }

    /// <summary>Path of the file; null for a stream.</summary>
    internal string? Path { get; }

    /// <summary>Offset of the damage in the file.</summary>
    internal long Offset { get; }
}
