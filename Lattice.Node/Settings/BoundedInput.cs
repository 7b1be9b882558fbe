using System.Text;

namespace Lattice.Silo.Configuration;

/// <summary>Reads files and pipes up to a size limit. A pipe may never end, and a mistyped path may name a file of gigabytes.</summary>
public static class BoundedInput
{
    /// <summary>
    /// Maximum size of a configuration, token or benchmark report file, in bytes. Files written by Lattice have a few kilobytes.
    /// </summary>
    internal const int TextLimit = 1 << 20;

    private const int PieceBytes = 64 << 10;

    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Reads a text file in UTF-8, or in UTF-16 with a byte order mark.</summary>
    /// <exception cref="InputFileException">The file exceeds the limit or has another encoding.</exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">The user has no read permission.</exception>
    public static string ReadText(string path, int limit = TextLimit)
    {
        // Without a buffer in the stream, memory use stays within the limit.
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
        return Read(file, limit) is { } content
            ? Decode(content)
            : throw new InputFileException(
                0,
                $"the file is longer than {limit >> 20} MiB and was not read completely. Check that it is the right file."
            );
    }

    /// <returns>The content; null if it exceeds the limit.</returns>
    public static byte[]? Read(Stream stream, int limit)
    {
        using var content = new MemoryStream();
        byte[] piece = new byte[Math.Min(PieceBytes, limit + 1)];
        while (stream.Read(piece) is > 0 and int read)
        {
            if (content.Length + read > limit)
            {
                return null;
            }

            content.Write(piece, 0, read);
        }

        return content.ToArray();
    }

    /// <returns>The line, truncated at the limit; null at the end of the input.</returns>
    public static string? ReadLine(TextReader reader, int limit)
    {
        var line = new StringBuilder();
        int next = reader.Read();
        while (next >= 0 && next != '\n' && line.Length < limit)
        {
            line.Append((char)next);
            next = reader.Read();
        }

        return line.Length == 0 && next < 0 ? null : line.ToString();
    }

    private static string Decode(ReadOnlySpan<byte> content)
    {
        if (content.StartsWith(Encoding.Unicode.Preamble))
        {
            return Encoding.Unicode.GetString(content[Encoding.Unicode.Preamble.Length..]);
        }

        if (content.StartsWith(Encoding.BigEndianUnicode.Preamble))
        {
            return Encoding.BigEndianUnicode.GetString(content[Encoding.BigEndianUnicode.Preamble.Length..]);
        }

        if (content.StartsWith(Encoding.UTF8.Preamble))
        {
            content = content[Encoding.UTF8.Preamble.Length..];
        }

        if (GuessUtf16(content) is { } encoding)
        {
            throw new InputFileException(
                0,
                $"the file looks like {encoding} without a byte-order mark. Save the file as UTF-8, "
                    + $"or convert it with 'iconv -f {encoding} -t UTF-8 FILE > NEW_FILE'."
            );
        }

        int wrong = content.IndexOf((byte)0);
        try
        {
            string text = Utf8.GetString(content);
            if (wrong < 0)
            {
                return text;
            }
        }
        catch (DecoderFallbackException e)
        {
            wrong = wrong < 0 ? e.Index : Math.Min(wrong, e.Index);
        }

        throw new InputFileException(
            content[..wrong].Count((byte)'\n') + 1,
            $"the byte 0x{content[wrong]:X2} is not UTF-8 text. Save the file as UTF-8. "
                + "To convert a file in the usual encoding of Windows, use 'iconv -f WINDOWS-1252 -t UTF-8 FILE > NEW_FILE'."
        );
    }

    /// <summary>These files begin with ASCII characters, which have a zero byte each in UTF-16.</summary>
    private static string? GuessUtf16(ReadOnlySpan<byte> content) =>
        content switch
        {
            [> 0, 0, > 0, 0, ..] => "UTF-16LE",
            [0, > 0, 0, > 0, ..] => "UTF-16BE",
            _ => null,
        };
}

/// <summary>An input file is invalid. The message has the reason, without the file's name.</summary>
/// <param name="line">Line number, from 1; 0: the whole file.</param>
/// <param name="message">The reason and the remedy.</param>
public sealed class InputFileException(int line, string message) : IOException(message)
{
    /// <summary>Line number, from 1; 0: the whole file.</summary>
    public int Line { get; } = line;
}
