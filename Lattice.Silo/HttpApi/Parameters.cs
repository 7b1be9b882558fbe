using Lattice.Silo.Records;

namespace Lattice.Silo.HttpApi;

/// <summary>Parameters that several routes have.</summary>
internal static class Parameters
{
    public const string Key = "The key, percent-encoded.";
    public const string Prefix = "Beginning of the keys. Without it: all keys.";
    public const string Encoding = "base64: the keys or the prefix are in base64. That can name any bytes.";
    public const string IfMatch = "The revision that the record must have, or * if it only has to exist.";
    public const string TimeToLive = "Time to live: seconds, or a number with the unit s, m, h or d.";

    /// <exception cref="FormatException">The text is no time from a millisecond to the maximum.</exception>
    public static TimeSpan ParseTimeToLive(string text, int maxDays) =>
        DurationText.Parse(text, bareUnit: 's') is { TotalMilliseconds: >= 1 } time && time.TotalDays <= maxDays
            ? time
            : throw new FormatException(
                $"ttl={ByteText.Excerpt(text)} is no time from 0.001s to {maxDays}d. "
                    + $"Use seconds, or a number with a unit: {DurationText.Units}."
            );
}
