using Lattice.Cli.Archives;
using Lattice.Silo.Records;

namespace Lattice.Cli.Commands;

/// <summary>JSON output with the number of records that a command counted or changed. See <c>docs/json-output.md</c>.</summary>
internal sealed record PrefixReport(string? Prefix, string? PrefixBase64, long Records)
{
    /// <summary>Number of the records that an exact restore has deleted.</summary>
    public long? Deleted { get; init; }

    /// <summary>Number of the records that a restore has left out, because they had a lease.</summary>
    public long? Leased { get; init; }

    /// <summary>What a restore found before it wrote.</summary>
    public PrefixDifference? Difference { get; init; }

    /// <summary>The state from which it restored; null for a backup.</summary>
    public ReplayReport? Archive { get; init; }

    /// <summary>The prefix is text if it is UTF-8, else base64.</summary>
    public static PrefixReport Of(ReadOnlySpan<byte> prefix, long records)
    {
        string? text = ByteText.Utf8OrNull(prefix);
        return new PrefixReport(text, text is null ? Convert.ToBase64String(prefix) : null, records);
    }
}
