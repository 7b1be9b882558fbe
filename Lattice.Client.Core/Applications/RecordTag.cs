using System.Text.Json;

namespace Lattice.Client.Core.Applications;

/// <summary>The member <c>record</c>, by which a JSON record of the providers says what it is.</summary>
/// <param name="Name">The value of that member.</param>
/// <param name="Members">Records that version 0.6.0 has written lack the tag, and are known by these members.</param>
internal sealed record RecordTag(string Name, string[] Members)
{
    public static RecordTag Layout { get; } = new("lattice.layout", ["format", "streams"]);

    public static RecordTag Silo { get; } = new("lattice.silo", ["format", "application"]);

    public static RecordTag Membership { get; } = new("lattice.membership", ["format", "silos"]);

    public static RecordTag Activation { get; } = new("lattice.activation", ["grain", "activation"]);

    public static RecordTag IndexProgress { get; } = new("lattice.index-progress", ["kinds", "outlived"]);

    public bool IsIn(ReadOnlySpan<byte> value)
    {
        try
        {
            JsonElement json = JsonElement.Parse(value);
            return json.ValueKind == JsonValueKind.Object && IsIn(json);
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private bool IsIn(JsonElement json) =>
        json.TryGetProperty("record", out JsonElement tag)
            ? tag.ValueKind == JsonValueKind.String && tag.ValueEquals(Name)
            : Array.TrueForAll(Members, member => json.TryGetProperty(member, out _));
}
