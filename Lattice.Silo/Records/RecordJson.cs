using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Lattice.Silo.Records;

/// <summary>The JSON of records, as the command line has it, except that revisions are strings.</summary>
[JsonSerializable(typeof(RecordReport))]
[JsonSerializable(typeof(RecordPageReport))]
[JsonSerializable(typeof(ChangeReport))]
[JsonSerializable(typeof(LeaseReport))]
[JsonSerializable(typeof(TransactionInput))]
[JsonSerializable(typeof(TransactionReport))]
[JsonSerializable(typeof(ProblemReport))]
internal sealed partial class RecordJson : JsonSerializerContext
{
    public static RecordJson ForHttp { get; } =
        new(
            new JsonSerializerOptions
            {
                PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
                DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,

                // Responses forbid browsers to take them for a page.
                Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
                AllowDuplicateProperties = false,
                Converters = { new RevisionConverter(), new AmountConverter() },
            }
        );

    /// <summary>Reads a number, or a string with one. Python writes a whole number that was computed as 1250.0.</summary>
    private static T ReadWholeNumber<T>(ref Utf8JsonReader reader)
        where T : IBinaryInteger<T>
    {
        const NumberStyles Styles = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;
        string? text = reader.TokenType == JsonTokenType.Number ? Encoding.UTF8.GetString(reader.ValueSpan) : reader.GetString();
        return T.TryParse(text, Styles, CultureInfo.InvariantCulture, out T? number) ? number : throw new JsonException();
    }

    /// <summary>Writes a string, because JavaScript rounds numbers above 2^53.</summary>
    private sealed class RevisionConverter : JsonConverter<ulong>
    {
        public override ulong Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            ReadWholeNumber<ulong>(ref reader);

        public override void Write(Utf8JsonWriter writer, ulong value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString(CultureInfo.InvariantCulture));
    }

    private sealed class AmountConverter : JsonConverter<long>
    {
        public override long Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            ReadWholeNumber<long>(ref reader);

        public override void Write(Utf8JsonWriter writer, long value, JsonSerializerOptions options) => writer.WriteNumberValue(value);
    }
}
