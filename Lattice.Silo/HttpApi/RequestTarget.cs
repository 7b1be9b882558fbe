using System.Buffers.Text;
using System.Globalization;
using Lattice.Silo.Records;

namespace Lattice.Silo.HttpApi;

/// <summary>
/// The path and the parameters of a request, as the client has sent them. ASP.NET would resolve <c>..</c> in a key, and could not tell
/// <c>%252F</c> from <c>%2F</c>, or decode bytes that are no UTF-8.
/// </summary>
/// <param name="Path">The path. The key of a record is one segment, and still percent-encoded.</param>
/// <param name="Query">The parameters. Those that name keys are still percent-encoded.</param>
internal sealed record RequestTarget(string Path, IReadOnlyDictionary<string, string> Query)
{
    private const string Records = "/v1/records/";

    /// <exception cref="FormatException">The key is empty, or a parameter occurs twice.</exception>
    public static RequestTarget Parse(string target)
    {
        int question = target.IndexOf('?', StringComparison.Ordinal);
        string path = WithoutAuthority(question < 0 ? target : target[..question]);
        if (path == Records)
        {
            throw new FormatException($"The key is empty. Write it after {Records}, or list records with /v1/records?prefix=.");
        }

        if (path.StartsWith(Records, StringComparison.Ordinal))
        {
            path = Records + path[Records.Length..].Replace("/", "%2F", StringComparison.Ordinal);
        }

        return new RequestTarget(path, ParseQuery(question < 0 ? "" : target[(question + 1)..]));
    }

    /// <summary>Returns the bytes of a key or a prefix.</summary>
    /// <param name="text">Its percent-encoded text.</param>
    /// <param name="encoding">The parameter of that name; null if the text is the key itself.</param>
    /// <exception cref="FormatException">The text or the encoding is invalid.</exception>
    public static byte[] Decode(string text, string? encoding) =>
        encoding switch
        {
            null => PercentDecode(text),
            "base64" => Base64Decode(PercentDecode(text)),
            _ => throw new FormatException($"'{ByteText.Excerpt(encoding)}' is no encoding. Use encoding=base64, or leave it out."),
        };

    // A request to a proxy has the whole URL.
    private static string WithoutAuthority(string path)
    {
        if (path.StartsWith('/'))
        {
            return path;
        }

        int authority = path.IndexOf("://", StringComparison.Ordinal);
        int slash = authority < 0 ? -1 : path.IndexOf('/', authority + "://".Length);
        return slash < 0 ? "/" : path[slash..];
    }

    private static Dictionary<string, string> ParseQuery(string query)
    {
        var parameters = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string parameter in query.Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            // As in forms, a plus stands for a space.
            string[] parts = parameter.Replace("+", "%20", StringComparison.Ordinal).Split('=', 2);
            string name = Uri.UnescapeDataString(parts[0]);
            string value = parts.ElementAtOrDefault(1) ?? "";
            if (!parameters.TryAdd(name, name is "prefix" or "from" or "to" or "key" ? value : Uri.UnescapeDataString(value)))
            {
                throw new FormatException($"The parameter '{ByteText.Excerpt(name)}' occurs twice. Remove one of them.");
            }
        }

        return parameters;
    }

    private static byte[] PercentDecode(string text)
    {
        byte[] bytes = new byte[text.Length];
        int length = 0;
        for (int i = 0; i < text.Length; length++)
        {
            if (text[i] != '%' && char.IsAscii(text[i]))
            {
                bytes[length] = (byte)text[i];
                i++;
            }
            else if (Uri.IsHexEncoding(text, i))
            {
                bytes[length] = byte.Parse(text.AsSpan(i + 1, 2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
                i += 3;
            }
            else
            {
                throw new FormatException($"'{ByteText.Excerpt(text)}' is not percent-encoded. Write a percent sign as %25.");
            }
        }

        return bytes[..length];
    }

    // Accepts the alphabet for URLs and the usual one. The decoder would skip spaces, which are lost plus signs.
    private static byte[] Base64Decode(byte[] text)
    {
        text.AsSpan().Replace((byte)'+', (byte)'-');
        text.AsSpan().Replace((byte)'/', (byte)'_');
        return Base64Url.IsValid(text) && !text.AsSpan().ContainsAny(" \t\r\n"u8)
            ? Base64Url.DecodeFromUtf8(text)
            : throw new FormatException("The key or prefix is not base64. Use the alphabet for URLs, with '-' and '_'.");
    }
}
