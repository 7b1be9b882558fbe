using System.Buffers;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Lattice.Orleans.Json;

/// <summary>
/// Keeps half of a surrogate pair, which remains when a text is cut within an emoji. UTF-8 has no bytes for it, so it is escaped.
/// </summary>
internal static class JsonText
{
    public static byte[] Encode(string json)
    {
        ReadOnlySpan<char> rest = json;
        if (!rest.ContainsAnyInRange('\ud800', '\udfff'))
        {
            return Encoding.UTF8.GetBytes(json);
        }

        var escaped = new StringBuilder(json.Length);
        while (!rest.IsEmpty)
        {
            if (Rune.DecodeFromUtf16(rest, out _, out int length) == OperationStatus.Done)
            {
                escaped.Append(rest[..length]);
            }
            else
            {
                escaped.Append(CultureInfo.InvariantCulture, $"\\u{(int)rest[0]:x4}");
            }

            rest = rest[length..];
        }

        return Encoding.UTF8.GetBytes(escaped.ToString());
    }

    [MethodImpl(Hot.Path)]
    public static string Of(JsonElement text) => Decode(JsonMarshal.GetRawUtf8Value(text)[1..^1]);

    public static string NameOf(JsonProperty member) => Decode(JsonMarshal.GetRawUtf8PropertyName(member));

    // Regular expressions have all escapes of JSON, and accept any character.
    [MethodImpl(Hot.Path)]
    private static string Decode(ReadOnlySpan<byte> escaped)
    {
        string text = Encoding.UTF8.GetString(escaped);
        return escaped.Contains((byte)'\\') ? Regex.Unescape(text) : text;
    }
}
