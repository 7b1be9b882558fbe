using System.Globalization;
using System.Text.RegularExpressions;
using Lattice.Archive.Format;

namespace Lattice.Cli.Archives;

/// <summary>Reads times as ISO 8601, logs and databases print them. A time without an offset is UTC.</summary>
internal static partial class TimeArgument
{
    /// <summary>Stands for the word <c>latest</c>.</summary>
    public const ulong Latest = ulong.MaxValue;

    [GeneratedRegex(
        """
            ^(?<date>\d{4}-\d\d-\d\d)[T\ ](?<minute>\d\d:\d\d)(:(?<second>\d\d)([.,](?<fraction>\d+))?)?
            \ ?(Z|UTC|GMT|(?<hours>[+-]\d\d)(:?(?<minutes>\d\d))?(\ [A-Z]{3,5})?)?$
            """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant,
        matchTimeoutMilliseconds: 1000
    )]
    private static partial Regex Format { get; }

    /// <summary>Returns null if the text is no time. Digits beyond milliseconds are cut off, so the result is never later.</summary>
    public static ulong? Parse(string text)
    {
        if (Format.Match(text.Trim()) is not { Success: true } match)
        {
            return null;
        }

        string Part(string name, string absent = "") => match.Groups[name] is { Success: true } found ? found.Value : absent;
        string milliseconds = Part("fraction").PadRight(3, '0')[..3];
        string normal =
            $"{Part("date")} {Part("minute")}:{Part("second", "00")}.{milliseconds}{Part("hours", "+00")}:{Part("minutes", "00")}";
        return DateTimeOffset.TryParseExact(
            normal,
            "yyyy-MM-dd HH:mm:ss.fffzzz",
            CultureInfo.InvariantCulture,
            DateTimeStyles.None,
            out var time
        )
            ? Moment.Of(time)
            : null;
    }
}
