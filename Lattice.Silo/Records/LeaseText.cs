using System.Globalization;

namespace Lattice.Silo.Records;

public static class LeaseText
{
    /// <exception cref="FormatException">The text is no id.</exception>
    public static ulong Parse(string text) =>
        ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id) && id != 0
            ? id
            : throw new FormatException($"'{ByteText.Excerpt(text)}' is no lease. Use the hexadecimal digits that its grant returned.");
}
