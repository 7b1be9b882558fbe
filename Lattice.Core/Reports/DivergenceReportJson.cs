using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Lattice.Core.Consensus;
using Lattice.Core.Divergences;

namespace Lattice.Core.Reports;

/// <summary>
/// JSON format of the report. All properties are always written, unknown ones as <c>null</c>. A document without one of them is
/// rejected: it does not follow this schema version.
/// </summary>
public static class DivergenceReportJson
{
    /// <summary>Options for reports, and for responses of language models.</summary>
    internal static JsonSerializerOptions Options { get; } = CreateOptions();

    /// <summary>Serializes a report or a part of it, indented.</summary>
    public static string Write<T>(T part) => JsonSerializer.Serialize(part, Options.GetTypeInfo<T>());

    /// <summary>Parses a report or a part of it.</summary>
    /// <exception cref="JsonException">The text is not JSON, or not this part of a report.</exception>
    public static T Read<T>(string json) =>
        JsonSerializer.Deserialize(json, Options.GetTypeInfo<T>()) ?? throw new JsonException("The document is null.");

    private static JsonSerializerOptions CreateOptions()
    {
        var options = new JsonSerializerOptions
        {
            PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
            RespectNullableAnnotations = true,
            WriteIndented = true,
            NewLine = "\n",
            // The report is for terminals, not for web pages.
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
            TypeInfoResolver = DivergenceReportContext.Default.WithAddedModifier(RequireAll),
            Converters =
            {
                new WordConverter<RaftRole>(),
                new WordConverter<DivergenceKind>(),
                new WordConverter<DivergencePhase>(),
                new WordConverter<DivergenceVerdict>(),
                new WordConverter<DivergenceClass>(),
                new WordConverter<DivergenceComponent>(),
                new WordConverter<RecordField>(),
            },
        };
        options.MakeReadOnly();
        return options;
    }

    private static void RequireAll(JsonTypeInfo type)
    {
        foreach (JsonPropertyInfo property in type.Kind == JsonTypeInfoKind.Object ? type.Properties : [])
        {
            property.IsRequired = true;
        }
    }

    private sealed class WordConverter<T>() : JsonStringEnumConverter<T>(JsonNamingPolicy.KebabCaseLower, allowIntegerValues: false)
        where T : struct, Enum;
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(DivergenceReport))]
internal sealed partial class DivergenceReportContext : JsonSerializerContext;
