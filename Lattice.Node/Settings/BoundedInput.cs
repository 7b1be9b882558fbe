using System.Text;

namespace Lattice.Node.Settings;

/// <summary>Reads files and pipes up to a size limit. A pipe may never end, and a mistyped path may name a file of gigabytes.</summary>
public static class BoundedInput
{
    /// <summary>
    /// Maximum size of a configuration, token or benchmark report file, in bytes. Files written by Lattice have a few kilobytes.
    /// </summary>
    internal const int TextLimit = 1 << 20;

    private const int PieceBytes = 64 << 10;
    private const string NotText = $"the file is damaged, or is not UTF-8 text. {StrictText.Remedy}";

    /// <summary>Reads a file as <see cref="StrictText"/>.</summary>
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

    private static string Decode(byte[] content)
    {
        using StreamReader reader = StrictText.Open(new MemoryStream(content));
        char[] text = reader.ReadToEnd().ToCharArray();
        StrictText.MarkDamage(reader, text);
        return text.Contains(StrictText.Damage) ? throw new InputFileException(NotText) : new string(text);
    }
}

/// <summary>An input file is invalid. The message has the reason and the remedy, without the file's name.</summary>
public sealed class InputFileException(string message) : IOException(message);
