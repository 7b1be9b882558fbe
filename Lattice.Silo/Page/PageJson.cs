using System.Text.Json.Serialization;

namespace Lattice.Silo.Page;

/// <summary>Source-generated serializers. The default encoder is required, because it also escapes HTML characters.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(PageReport))]
[JsonSerializable(typeof(DataReport))]
[JsonSerializable(typeof(ApplicationsReport))]
internal sealed partial class PageJson : JsonSerializerContext;
