using System.CommandLine.Parsing;
using System.Globalization;

namespace Lattice.Cli.Output;

/// <summary>Parses durations on the command line: <c>90s</c>, <c>15m</c>, <c>1h</c>, <c>7d</c>.</summary>
internal static class DurationText
{
    /// <summary>The valid units, for messages.</summary>
    public const string Units = "s, m, h or d (90s, 15m, 1h, 7d)";

    /// <summary>Parses an argument, in seconds unless it has a unit. Reports an error if it is invalid or out of range.</summary>
    public static TimeSpan Parse(ArgumentResult result, int leastSeconds, int mostDays)
    {
        string text = result.Tokens[0].Value;
        if (Parse(text, bareUnit: 's') is { } time && time.TotalSeconds >= leastSeconds && time.TotalDays <= mostDays)
        {
            return time;
        }

        result.AddError($"'{text}' is no time from {leastSeconds}s to {mostDays}d. Use seconds, or a number with a unit: {Units}.");
        return default;
    }

    /// <summary>Parses a number with a unit.</summary>
    /// <param name="text">The text.</param>
    /// <param name="bareUnit">Unit of a number without a unit; null if the unit is required.</param>
    /// <returns>The duration, at most <see cref="TimeSpan.MaxValue"/>; null if the text is invalid.</returns>
    public static TimeSpan? Parse(string text, char? bareUnit = null)
    {
        bool isBare = text.Length > 0 && char.IsAsciiDigit(text[^1]);
        long ticks = (
            isBare ? bareUnit
            : text.Length > 0 ? text[^1]
            : null
        ) switch
        {
            's' => TimeSpan.TicksPerSecond,
            'm' => TimeSpan.TicksPerMinute,
            'h' => TimeSpan.TicksPerHour,
            'd' => TimeSpan.TicksPerDay,
            _ => 0,
        };
        string number = isBare ? text : text[..Math.Max(0, text.Length - 1)];
        if (
            ticks == 0
            || !char.IsAsciiDigit(text[0])
            || !double.TryParse(
                number,
                NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent,
                CultureInfo.InvariantCulture,
                out double count
            )
        )
        {
            return null;
        }

        double all = count * ticks;
        return all < long.MaxValue ? new TimeSpan((long)all) : TimeSpan.MaxValue;
    }
}
