using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Lattice.Client.Core.GrainData;

namespace Lattice.Cli.Mirror;

/// <summary>Keeps values from PostgreSQL that it would refuse. One of them would fail the whole statement, at each attempt.</summary>
internal static class Jsonb
{
    // Far below the limits of the type numeric, and above those of a double.
    private const int MaxNumberLength = 1000;
    private const int MaxExponentDigits = 3;

    /// <summary>Returns the values of the columns for JSON and for bytes, of which one is null.</summary>
    public static (string? Json, byte[]? Bytes) Of(PlainValue value) =>
        value.Json is { } json && CanHold(json) ? (Encoding.UTF8.GetString(json), null) : (null, value.Stored.ToArray());

    /// <summary>A column of text cannot hold U+0000 either. The row's key has the exact bytes.</summary>
    public static string? Text(string? text) => text?.Replace('\0', '\uFFFD');

    private static bool CanHold(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = PlainJson.MaxDepth });
        try
        {
            while (reader.Read())
            {
                bool hasZero = reader.ValueIsEscaped && reader.GetString()!.Contains('\0', StringComparison.Ordinal);
                if (hasZero || (reader.TokenType == JsonTokenType.Number && IsTooLarge(reader.ValueSpan)))
                {
                    return false;
                }
            }

            return Utf8.IsValid(json);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            // No JSON, or half of a surrogate pair.
            return false;
        }
    }

    private static bool IsTooLarge(ReadOnlySpan<byte> number)
    {
        int mark = number.IndexOfAny("eE"u8);
        return number.Length > MaxNumberLength || (mark >= 0 && number[(mark + 1)..].TrimStart("+-"u8).Length > MaxExponentDigits);
    }
}
