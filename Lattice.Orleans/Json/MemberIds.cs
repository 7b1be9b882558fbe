using System.Text.Json;
using Lattice.Client.Core.GrainData;

namespace Lattice.Orleans.Json;

/// <summary>
/// The member <c>$ids</c> of an object, such as <c>"0,1,,2"</c>. It has the <c>[Id]</c> of each member before it, so that a reader notices
/// if an id has another name now.
/// </summary>
internal static class MemberIds
{
    public static string Encode(IEnumerable<string?> ids) => string.Join(',', ids).TrimEnd(',');

    /// <summary>Returns the stored members with their ids. An empty one is that of a member without the attribute.</summary>
    public static IEnumerable<(JsonProperty Member, string Id)> In(JsonElement json)
    {
        if (!json.TryGetProperty(Metadata.IdsName, out JsonElement stored) || stored.ValueKind != JsonValueKind.String)
        {
            return [];
        }

        string[] ids = stored.GetString()!.Split(',');
        JsonProperty[] members =
        [
            .. json.EnumerateObject().Skip(Metadata.Of(json).Count).TakeWhile(member => !member.NameEquals(Metadata.IdsName)),
        ];

        // After an operator has deleted a member, the ids no longer say which is which.
        return members.Length < ids.Length ? [] : members.Zip(ids);
    }
}
