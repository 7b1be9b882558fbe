using System.Text.Json;

namespace Lattice.EndToEnd.Tests.Released;

/// <summary>Scripts rely on the fields that a release prints with <c>--json</c>.</summary>
internal static class ReleasedJson
{
    /// <summary>Describes what the released output has and the present one lacks. Of lists, the first elements are compared.</summary>
    public static IEnumerable<string> Compare(JsonElement known, JsonElement printed, string where) =>
        (known.ValueKind, printed.ValueKind) switch
        {
            (JsonValueKind.True or JsonValueKind.False, JsonValueKind.True or JsonValueKind.False) => [],
            var (was, now) when was != now => [$"{where} is {now} and was {was}."],
            (JsonValueKind.Object, _) => known
                .EnumerateObject()
                .SelectMany(field =>
                    printed.TryGetProperty(field.Name, out JsonElement value)
                        ? Compare(field.Value, value, $"{where}.{field.Name}")
                        : [$"{where} has no '{field.Name}'."]
                ),
            (JsonValueKind.Array, _) when known.GetArrayLength() > 0 => printed.GetArrayLength() > 0
                ? Compare(known[0], printed[0], $"{where}[0]")
                : [$"{where} is empty."],
            _ => [],
        };
}
