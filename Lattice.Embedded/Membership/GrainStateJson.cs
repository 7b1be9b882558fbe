using System.Text.Json;
using System.Text.Json.Serialization;
using Orleans.Storage;

namespace Lattice.Embedded.Membership;

/// <summary>
/// Serializes grain state as JSON without type names. Operators can read it, and members can be added later. The state contains
/// its own version.
/// </summary>
internal sealed class GrainStateJson : IGrainStorageSerializer
{
    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        Converters = { new JsonStringEnumConverter() },
    };

    /// <inheritdoc/>
    public BinaryData Serialize<T>(T? input) => new(JsonSerializer.SerializeToUtf8Bytes(input, Options));

    /// <inheritdoc/>
    public T Deserialize<T>(BinaryData input) =>
        JsonSerializer.Deserialize<T>(input.ToMemory().Span, Options)
        ?? throw new JsonException($"The stored state of a grain of type {typeof(T).Name} is empty.");
}
