using System.Globalization;
using Lattice.Cli.Output;

namespace Lattice.Cli.Commands;

/// <summary>Parses the expiry of a token.</summary>
internal static class TokenExpiry
{
    // 100 years.
    private const int MaxDays = 36_500;

    /// <summary>Returns the time of expiry; null if the text is invalid or in the past.</summary>
    public static DateTimeOffset? Parse(string text, DateTimeOffset now)
    {
        if (DurationText.Parse(text) is { TotalSeconds: > 0, TotalDays: <= MaxDays } time)
        {
            return now + time;
        }

        return
            DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset moment)
            && moment > now
            ? moment
            : null;
    }
}
