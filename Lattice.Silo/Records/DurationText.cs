using System.Globalization;

namespace Lattice.Silo.Records;

/// <summary>Parses durations: <c>90s</c>, <c>15m</c>, <c>1h</c>, <c>7d</c>.</summary>
public static class DurationText
{
    /// <summary>The valid units, for messages.</summary>
    public const string Units = "s, m, h or d (90s, 15m, 1h, 7d)";

    /// <summary>
    /// Parses a time to live; null if the text is empty. Fractions are rejected, because 3.600 means an hour in some locales.
    /// </summary>
    /// <exception cref="FormatException">The text is invalid.</exception>
    public static TimeSpan? ParseTimeToLive(string text) =>
        text.Length == 0 ? null
        : !text.Contains('.', StringComparison.Ordinal) && Parse(text, bareUnit: 's') is { TotalSeconds: >= 1 } time ? time
        : throw new FormatException(
            $"'{ByteText.Excerpt(text)}' is not a valid time to live. "
                + $"Use whole seconds, or a whole number with a unit: {Units}. "
                + "Leave it empty for a record that never expires."
        );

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
