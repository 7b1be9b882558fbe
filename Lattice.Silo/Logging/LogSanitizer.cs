using System.Globalization;
using System.Text;

namespace Lattice.Silo.Logging;

/// <summary>
/// Escapes control characters in external text before it is logged. Otherwise, <c>journalctl</c> prints "[blob data]" and
/// <c>grep</c> "binary file matches" instead of the line, and a terminal interprets the characters.
/// </summary>
internal static class LogSanitizer
{
    /// <summary>Replaces every non-printable character by its code, for example <c>\u001B</c>.</summary>
    public static string Printable(string text)
    {
        if (!text.Any(IsHidden))
        {
            return text;
        }

        var printable = new StringBuilder(text.Length + 16);
        foreach (char c in text)
        {
            _ = IsHidden(c) ? printable.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:X4}") : printable.Append(c);
        }

        return printable.ToString();
    }

    private static bool IsHidden(char c) =>
        c != '\t'
        && c is < ' ' or > '~'
        && char.GetUnicodeCategory(c)
            is UnicodeCategory.Control
                or UnicodeCategory.Format
                or UnicodeCategory.LineSeparator
                or UnicodeCategory.ParagraphSeparator;
}
