namespace Lattice.Core.Log;

/// <summary>Result of opening a write-ahead log.</summary>
public sealed record LogRecovery
{
    /// <summary>
    /// Whether the log was missing and has been created. If the node already has an identity, it has lost acknowledged data.
    /// </summary>
    internal bool Created { get; init; }

    /// <summary>Id of the log, see <see cref="LogOptions.NewLogId"/>.</summary>
    internal ulong LogId { get; init; }

    /// <summary>Number of segments with records.</summary>
    internal int Segments { get; init; }

    internal long Records { get; init; }

    /// <summary>Entries read, including replaced and compacted ones.</summary>
    internal long Entries { get; init; }

    internal long BytesRead { get; init; }

    /// <summary>Size of the torn tail that was cut off; 0 if there was none.</summary>
    internal long TornBytes { get; init; }

    /// <summary>Path of the segment that had a torn tail; null if there was none.</summary>
    internal string? TornFile { get; init; }

    /// <summary>Offset of the torn tail.</summary>
    internal long TornOffset { get; init; }
}
