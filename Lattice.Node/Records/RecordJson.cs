using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Lattice.Node.Records;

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
                Converters = { new RevisionConverter() },
            }
        );

    /// <summary>Writes a string, because JavaScript rounds numbers above 2^53. Reads a string or a number.</summary>
    private sealed class RevisionConverter : JsonConverter<ulong>
    {
        public override ulong Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            if (reader.TokenType != JsonTokenType.String)
            {
                return reader.GetUInt64();
            }

            return ulong.TryParse(reader.GetString(), NumberStyles.None, CultureInfo.InvariantCulture, out ulong revision)
                ? revision
                : throw new JsonException();
        }

        public override void Write(Utf8JsonWriter writer, ulong value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString(CultureInfo.InvariantCulture));
    }
}
