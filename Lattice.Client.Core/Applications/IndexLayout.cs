using System.Text.Json;
using System.Text.Json.Serialization;

namespace Lattice.Client.Core.Applications;

/// <summary>How far the silos agree on an index.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<IndexPhase>))]
internal enum IndexPhase
{
    /// <summary>Some of its states are written without it, so it cannot be built.</summary>
    Proposed,

    /// <summary>All writers of its states have acknowledged it. Its <see cref="IndexProgress"/> says whether it is built.</summary>
    Maintained,

    /// <summary>No silo has it, and its records are being deleted.</summary>
    Dropped,
}

/// <summary>
/// An index in the <see cref="Layout"/>. It keeps its id when it or its class is renamed. Another function is another index.
/// </summary>
/// <param name="Id">Its keys begin with the service and this text: its folder, and the name under which it was proposed.</param>
/// <param name="Names">Each <c>STORAGE/TYPE/NAME/</c> under which silos have declared it, the newest last.</param>
/// <param name="Function">Identifies what its entries contain. Null: it was found without that, and no silo has declared it since.</param>
/// <param name="Code">The hash of the function's code, even if <paramref name="Function"/> has the application's version instead.</param>
/// <param name="Kinds">The names and grain types of its states.</param>
/// <param name="Phase">How far the silos agree on it.</param>
/// <param name="Obstacle">Why it is only proposed; null: unknown.</param>
internal sealed record IndexLayout(
    string Id,
    string[] Names,
    string? Function,
    string? Code,
    string[] Kinds,
    IndexPhase Phase,
    string? Obstacle = null
)
{
    /// <inheritdoc cref="Layout.Unknown"/>
    [JsonExtensionData]
    public Dictionary<string, JsonElement>? Unknown { get; set; }

    [JsonIgnore]
    public bool IsUnique => Id.StartsWith($"{Folders.UniqueIndexes}/", StringComparison.Ordinal);

    [JsonIgnore]
    public string Storage => Uri.UnescapeDataString(Names[^1].Split('/')[0]);

    [JsonIgnore]
    public string TypeName => Uri.UnescapeDataString(Names[^1].Split('/')[1]);

    [JsonIgnore]
    public string Name => Uri.UnescapeDataString(Names[^1].Split('/')[2]);
}
