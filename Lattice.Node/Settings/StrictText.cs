using System.Text;

namespace Lattice.Node.Settings;

/// <summary>The text of users' files: UTF-8, or the encoding that a byte-order mark names.</summary>
public static class StrictText
{
    /// <summary>The remedy for other bytes, and for the character U+0000, which UTF-16 without a mark has in every line.</summary>
    public const string Remedy =
        "Save the file as UTF-8 (in a spreadsheet: 'CSV UTF-8'), or convert it "
        + "with 'iconv -f WINDOWS-1252 -t UTF-8', or with '-f UTF-16LE'.";

    // With its mark, or a file that has one would be read by the lenient encoding.
    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true);

    /// <summary>The reader throws a <see cref="DecoderFallbackException"/> for bytes that are not UTF-8.</summary>
    public static StreamReader Open(Stream file) => new(file, Utf8, bufferSize: 64 << 10);

    /// <summary>After the mark of UTF-16, a reader replaces damaged characters instead of throwing.</summary>
    /// <exception cref="DecoderFallbackException">The text that it has returned has such a replacement.</exception>
    public static void RequireUndamaged(StreamReader reader, ReadOnlySpan<char> text)
    {
        if (reader.CurrentEncoding is not UTF8Encoding && text.Contains((char)Rune.ReplacementChar.Value))
        {
            throw new DecoderFallbackException("The text has a damaged or incomplete character.");
        }
    }
}
