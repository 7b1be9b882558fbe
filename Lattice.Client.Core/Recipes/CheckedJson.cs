using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Lattice.Client.Core.Recipes;

/// <summary>Reads each value back before it is stored.</summary>
/// <param name="stored">The contract of the stored JSON.</param>
/// <param name="compared">The contract with the members that have to come back.</param>
internal sealed class CheckedJson<T>(JsonTypeInfo<T> stored, JsonTypeInfo<T> compared)
{
    public bool IgnoresCase => stored.Options.PropertyNameCaseInsensitive;

    public T Deserialize(ReadOnlyMemory<byte> bytes) => JsonSerializer.Deserialize(bytes.Span, stored)!;

    /// <exception cref="NotSupportedException">The value would not come back.</exception>
    public byte[] Serialize(T value)
    {
        (HiddenState hidden, HiddenState hiddenInRead) = (new(), new());
        byte[] bytes = hidden.Serialize(value, stored);
        T read = ReadBack(bytes);
        if (!bytes.AsSpan().SequenceEqual(hiddenInRead.Serialize(read, stored)))
        {
            RequireSameMembers(value, read);
        }

        hidden.RequireAllIn(hiddenInRead);
        return bytes;
    }

    private void RequireSameMembers(T value, T read)
    {
        // A member may differ each time, because it depends on the time or because its converter encrypts.
        JsonElement written = JsonSerializer.SerializeToElement(value, compared);
        JsonElement returned = JsonSerializer.SerializeToElement(read, compared);
        JsonElement writtenAgain = JsonSerializer.SerializeToElement(value, compared);
        if (FindDifference(written, returned, writtenAgain) is { } path)
        {
            throw new NotSupportedException(
                $"Nothing was written, because {typeof(T).Name}{path} would be read with another value. A member needs a setter, or "
                    + "[JsonInclude] on its field and [JsonIgnore] on its property. A subclass needs a name in its [JsonDerivedType], "
                    + "and a type such as a stack or BigInteger a JsonConverter."
            );
        }
    }

    /// <summary>Returns the path of the first member that is read otherwise, although it is always written alike.</summary>
    private static string? FindDifference(JsonElement written, JsonElement read, JsonElement writtenAgain)
    {
        if (JsonElement.DeepEquals(written, read))
        {
            return null;
        }

        if (written.ValueKind == JsonValueKind.Object && read.ValueKind == JsonValueKind.Object)
        {
            foreach (JsonProperty member in written.EnumerateObject())
            {
                string? path = read.TryGetProperty(member.Name, out JsonElement other)
                    ? FindDifference(member.Value, other, writtenAgain.GetProperty(member.Name))
                    : "";
                if (path is not null)
                {
                    return $".{member.Name}{path}";
                }
            }
        }

        if (written.ValueKind == JsonValueKind.Array && read.ValueKind == JsonValueKind.Array)
        {
            return written.GetArrayLength() != read.GetArrayLength()
                ? ""
                : written
                    .EnumerateArray()
                    .Zip(read.EnumerateArray(), writtenAgain.EnumerateArray())
                    .Select((item, index) => FindDifference(item.First, item.Second, item.Third) is { } path ? $"[{index}]{path}" : null)
                    .FirstOrDefault(path => path is not null);
        }

        return JsonElement.DeepEquals(written, writtenAgain) ? "" : null;
    }

    private T ReadBack(byte[] bytes)
    {
        try
        {
            return Deserialize(bytes);
        }
        catch (Exception e) when (e is NotSupportedException or InvalidOperationException or JsonException)
        {
            throw new NotSupportedException($"Nothing was written, because this {typeof(T).Name} could not be read again: {e.Message}", e);
        }
    }
}
