using System.Text.Json;

namespace Lattice.Orleans.Json;

/// <summary>A stored member whose id belongs to the member at <paramref name="Index"/> now.</summary>
/// <param name="Stored">The stored member.</param>
/// <param name="Index">An index of <see cref="ObjectShape.Members"/>.</param>
/// <param name="IsNameInUse">Whether another member with an id has its name. It may have been renumbered instead of renamed.</param>
internal sealed record MovedMember(JsonProperty Stored, int Index, bool IsNameInUse);

/// <summary>
/// The member <c>$ids</c> of an object, such as <c>"0,1,,2"</c>. It has the <c>[Id]</c> of each member before it, so that a renamed one is
/// still found.
/// </summary>
internal static class MemberIds
{
    public const string Name = "$ids";

    public static string Encode(IEnumerable<JsonMember> written) => string.Join(',', written.Select(member => member.Id)).TrimEnd(',');

    /// <summary>Returns the stored members with their ids. An empty one is that of a member without the attribute.</summary>
    public static IEnumerable<(JsonProperty Member, string Id)> In(JsonElement json) =>
        json.TryGetProperty(Name, out JsonElement ids) && ids.ValueKind == JsonValueKind.String
            ? json.EnumerateObject().Skip(Metadata.Of(json).Count).Zip(ids.GetString()!.Split(','))
            : [];
}
