using System.Globalization;
using Lattice.Grains.Requests;
using Lattice.Silo.Records;

namespace Lattice.Silo.HttpApi;

/// <summary>Converts between revisions and entity tags. A header that is not understood is an error, and never ignored.</summary>
internal static class Preconditions
{
    private const string Any = "*";

    public static string TagOf(ulong revision) => string.Create(CultureInfo.InvariantCulture, $"\"{revision}\"");

    /// <summary>Returns the conditions of a write.</summary>
    /// <exception cref="FormatException">A header is invalid.</exception>
    public static Condition[] OfWrite(ReadOnlyMemory<byte> key, string? ifMatch, string? ifNoneMatch) =>
        (ifMatch, ifNoneMatch) switch
        {
            (null, null) => [],
            (Any, null) => [Condition.Exists(key)],
            (_, null) => [Condition.HasRevision(key, RevisionOf(ifMatch))],
            (null, Any) => [Condition.IsAbsent(key)],
            _ => throw new FormatException("A write takes either If-Match with a revision, or If-None-Match: *."),
        };

    /// <summary>Returns whether a header of a read names a revision.</summary>
    /// <exception cref="FormatException">The header is invalid.</exception>
    public static bool Names(string header, ulong revision) =>
        header == Any || header.Split(',', StringSplitOptions.TrimEntries).Any(tag => RevisionOf(tag) == revision);

    // Shells often lose the quotes. A proxy that compresses a response marks its tag as weak, and the revision is still exact.
    private static ulong RevisionOf(string tag)
    {
        string strong = tag.StartsWith("W/", StringComparison.Ordinal) ? tag[2..] : tag;
        string digits = strong is ['"', .. var quoted, '"'] ? quoted : strong;
        return digits.All(char.IsAsciiDigit) && ulong.TryParse(digits, CultureInfo.InvariantCulture, out ulong revision) && revision > 0
            ? revision
            : throw new FormatException($"'{ByteText.Excerpt(tag)}' is not one revision. Send the ETag of the record, such as \"42\".");
    }
}
