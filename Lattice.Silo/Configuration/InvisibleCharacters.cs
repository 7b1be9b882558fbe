using System.Globalization;

namespace Lattice.Silo.Configuration;

/// <summary>Explains syntax errors whose cause an editor does not show, such as a no-break space from a web page.</summary>
internal static class InvisibleCharacters
{
    /// <summary>Returns the problem and its remedy; null if the character at that offset is an ordinary one.</summary>
    public static string? Describe(string text, int offset)
    {
        if (offset < 0 || offset >= text.Length)
        {
            return null;
        }

        char found = text[offset];
        if (found == '\r' && !text.AsSpan(offset).StartsWith("\r\n", StringComparison.Ordinal))
        {
            return "the line ends with CR alone. Save the file with LF or CR LF at the ends of its lines.";
        }

        int column = offset - text.LastIndexOf('\n', offset);
        return IsInvisible(found)
            ? $"column {column} has the invisible character U+{(int)found:X4}. Delete it, or replace it by an ordinary space."
            : null;
    }

    private static bool IsInvisible(char character) =>
        !char.IsAscii(character) && (char.IsWhiteSpace(character) || char.GetUnicodeCategory(character) is UnicodeCategory.Format);
}
