using System.CommandLine.Parsing;
using Lattice.Silo.Records;

namespace Lattice.Cli.Output;

internal static class DurationArgument
{
    /// <summary>Parses an argument, in seconds unless it has a unit. Reports an error if it is invalid or out of range.</summary>
    public static TimeSpan Parse(ArgumentResult result, int leastSeconds, int mostDays)
    {
        string text = result.Tokens[0].Value;
        if (DurationText.Parse(text, bareUnit: 's') is { } time && time.TotalSeconds >= leastSeconds && time.TotalDays <= mostDays)
        {
            return time;
        }

        result.AddError(
            $"'{text}' is no time from {leastSeconds}s to {mostDays}d. Use seconds, or a number with a unit: {DurationText.Units}."
        );
        return default;
    }
}
