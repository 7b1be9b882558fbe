namespace Lattice.Cli.Import;

/// <summary>JSON output of <c>lattice import</c>, documented in <c>docs/json-output.md</c>.</summary>
/// <param name="File">The imported file; <c>-</c> for standard input.</param>
/// <param name="Complete">Whether the whole file was imported, or is valid.</param>
/// <param name="Records">Number of records written; with <c>--dry-run</c>, number of valid records.</param>
/// <param name="Expired">Number of skipped records that had expired.</param>
/// <param name="NextLine">Line from which to continue; null if the import is complete.</param>
/// <param name="Seconds">Duration in seconds.</param>
internal sealed record ImportReport(string File, bool Complete, long Records, long Expired, long? NextLine, double Seconds)
{
    public const string LeasedNotice = "Records with a lease were left out, because they would outlive it";

    /// <summary>Number of skipped records that had a lease.</summary>
    public long Leased { get; init; }

    /// <summary>Number of abandoned records that were not written, because their keys have changed or may have.</summary>
    public long Conflicts { get; init; }

    /// <summary>Number of skipped records of erased grains.</summary>
    public long Erased { get; init; }
}
