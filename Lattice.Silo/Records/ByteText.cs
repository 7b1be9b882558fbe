using System.Globalization;
using System.Text;

namespace Lattice.Silo.Records;

/// <summary>Formats keys and values, which are bytes, as one line of text without loss.</summary>
public static class ByteText
{
    private const int ExcerptLength = 60;

    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Returns the text; null if the bytes are not UTF-8.</summary>
    public static string? Utf8OrNull(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return Strict.GetString(bytes);
        }
        catch (DecoderFallbackException)
        {
            return null;
        }
    }

    /// <summary>
    /// Returns UTF-8 text unchanged, except for control characters, backslashes and invalid bytes. These are escaped as
    /// <c>\n</c>, <c>\t</c>, <c>\\</c> and <c>\xHH</c>.
    /// </summary>
    public static string Escape(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder(bytes.Length);
        while (!bytes.IsEmpty)
        {
            bool valid = Rune.DecodeFromUtf8(bytes, out Rune rune, out int used) == System.Buffers.OperationStatus.Done;
            if (valid && !Rune.IsControl(rune) && rune.Value != '\\')
            {
                text.Append(rune);
            }
            else
            {
                foreach (byte value in bytes[..used])
                {
                    Append(text, value);
                }
            }

            bytes = bytes[used..];
        }

        return text.ToString();
    }

    /// <summary>Returns the beginning of a user's text, escaped, for a message.</summary>
    public static string Excerpt(string text) =>
        Escape(Encoding.UTF8.GetBytes(text.Length > ExcerptLength ? $"{text.AsSpan(0, ExcerptLength)}…" : text));

    private static void Append(StringBuilder text, byte value) =>
        _ = value switch
        {
            (byte)'\n' => text.Append("\\n"),
            (byte)'\r' => text.Append("\\r"),
            (byte)'\t' => text.Append("\\t"),
            (byte)'\\' => text.Append("\\\\"),
            _ => text.Append(CultureInfo.InvariantCulture, $"\\x{value:X2}"),
        };
}
