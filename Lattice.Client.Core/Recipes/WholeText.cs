using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Lattice.Client.Core.Recipes;

/// <summary>Refuses a string with half a surrogate pair, which the writer of JSON would replace.</summary>
internal sealed class WholeText : JsonConverter<string>
{
    public override string? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetString();

    public override string ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.GetString()!;

    public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
        writer.WriteStringValue(RequireWhole(value));

    public override void WriteAsPropertyName(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
        JsonMetadataServices.StringConverter.WriteAsPropertyName(writer, RequireWhole(value), options);

    private static string RequireWhole(string text)
    {
        ReadOnlySpan<char> rest = text;
        while (rest.IndexOfAnyInRange('\uD800', '\uDFFF') is var first and >= 0)
        {
            rest =
                Rune.DecodeFromUtf16(rest[first..], out _, out int length) == OperationStatus.Done
                    ? rest[(first + length)..]
                    : throw new NotSupportedException("Nothing was written, because a string has half a character, such as a cut emoji.");
        }

        return text;
    }
}
