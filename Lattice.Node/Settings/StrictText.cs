using System.Text;

namespace Lattice.Node.Settings;

/// <summary>The text of users' files: UTF-8, or the encoding that a byte-order mark names.</summary>
public static class StrictText
{
    /// <summary>Stands for bytes that are no character. UTF-16 without a mark and the holes of a damaged file have it too.</summary>
    public const char Damage = '\0';

    /// <summary>The remedy for text with <see cref="Damage"/>.</summary>
    public const string Remedy =
        "Save the file as UTF-8 (in a spreadsheet: 'CSV UTF-8'), or convert it "
        + "with 'iconv -f WINDOWS-1252 -t UTF-8', or with '-f UTF-16LE'.";

    // A decoder cannot return U+0000 for bad bytes. This one is no character of Unicode either.
    private const char NoCharacter = '\uFFFE';

    // It has a mark, so the reader also uses it for a file that begins with one.
    private static readonly Encoding Utf8 = Encoding.GetEncoding(
        "utf-8",
        EncoderFallback.ExceptionFallback,
        new DecoderReplacementFallback(NoCharacter.ToString())
    );

    /// <summary>What the reader returns has to pass <see cref="MarkDamage"/>.</summary>
    public static StreamReader Open(Stream file) => new(file, Utf8, bufferSize: 64 << 10);

    /// <summary>Replaces what the reader could not decode by <see cref="Damage"/>. Its own decoders, as for UTF-16, use U+FFFD.</summary>
    public static void MarkDamage(StreamReader reader, Span<char> text) =>
        text.Replace(reader.CurrentEncoding is UTF8Encoding ? NoCharacter : '\uFFFD', Damage);
}
