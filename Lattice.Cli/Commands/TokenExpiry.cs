using System.CommandLine;
using System.Globalization;
using Lattice.Silo.Records;

namespace Lattice.Cli.Commands;

/// <summary>Parses the expiry of a token.</summary>
internal static class TokenExpiry
{
    // 100 years.
    private const int MaxDays = 36_500;

    /// <summary><c>--expires WHEN</c>.</summary>
    public static Option<string?> CreateOption(string unlessGiven)
    {
        var expires = new Option<string?>("--expires")
        {
            Description = $"When it expires: a duration (90d, 12h) or a time (2027-01-31, 2027-01-31T12:00Z). Default: {unlessGiven}",
            HelpName = "WHEN",
        };
        expires.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && Parse(token.Value, DateTimeOffset.UtcNow) is null)
            {
                result.AddError(
                    $"'--expires {token.Value}' is invalid. Use a duration (90d, 12h) or a future time (2027-01-31, 2027-01-31T12:00Z)."
                );
            }
        });
        return expires;
    }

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
