using System.Runtime.InteropServices;
using System.Text.Json;
using Lattice.Client.Core.GrainData;

namespace Lattice.Orleans.Json;

/// <summary>
/// Writes <see cref="KeptMembers"/> into another state. Their objects get new ids and paths there, and an object that they share with the
/// class's own members is written as it is now.
/// </summary>
/// <param name="writer">Writes the state.</param>
/// <param name="state">The type of the application's states.</param>
/// <param name="placements">By path, the kept members of objects; they count before those that an object was read with.</param>
internal sealed class KeptWriter(ExactWriter writer, Type state, Dictionary<string, KeptMembers?>? placements)
{
    private Dictionary<(ReadObjects Source, string Id), int>? _newIds;

    public StateScopes States { get; } = new(state);

    private JsonOutput Json => writer.Json;

    /// <summary>Notes that an object is being written, and returns the members that it keeps.</summary>
    public KeptMembers? Find(object owner, ObjectShape shape)
    {
        string path = writer.Path.ToString();
        if (placements is null || !placements.TryGetValue(path, out KeptMembers? kept))
        {
            KeptMembers.ByOwner.TryGetValue(owner, out kept);
        }

        States.Add(new StateObject(owner, shape, path, kept) { Lists = writer.Path.ToPattern() });
        return kept;
    }

    public void Write(KeptMembers kept)
    {
        foreach (JsonProperty member in kept.Members)
        {
            CopyMember(kept.Source, member, kept.Path);
        }
    }

    private void CopyMember(ReadObjects source, JsonProperty member, string? ownerPath)
    {
        string name = JsonText.NameOf(member);
        Json.BeginMember(name);
        if (name == Metadata.ItemsName && member.Value.ValueKind == JsonValueKind.Array)
        {
            CopyItems(source, member.Value, ownerPath);
            return;
        }

        writer.Path.Enter(name, 0);
        Copy(source, member.Value, ExactNotes.Below(ownerPath, name));
        writer.Path.Leave();
    }

    private void CopyItems(ReadObjects source, JsonElement items, string? path)
    {
        Json.Write('[');
        foreach ((int index, JsonElement item) in items.EnumerateArray().Index())
        {
            Json.Separate();
            writer.Path.Enter(name: null, index);
            Copy(source, item, ExactNotes.Below(path, index));
            writer.Path.Leave();
        }

        Json.Write(']');
    }

    private void Copy(ReadObjects source, JsonElement json, string? path)
    {
        var metadata = Metadata.Of(json);
        string? id = metadata.Reference ?? (metadata.Type is null ? null : metadata.Id);
        if (source.Find(id) is { } shared)
        {
            writer.WriteValue(shared, new Position(typeof(object)));
        }
        else if (id is not null && _newIds?.TryGetValue((source, id), out int written) == true)
        {
            writer.WriteReference(written);
        }
        else if (metadata.Reference is { } reference && source.FindStored(reference) is var (stored, storedPath))
        {
            // The member that had the object is gone, or comes later.
            Copy(source, stored, storedPath);
        }
        else
        {
            CopyContent(source, json, metadata, path);
            CopyNotes(source, path);
        }
    }

    private void CopyContent(ReadObjects source, JsonElement json, Metadata metadata, string? path)
    {
        if (json.ValueKind == JsonValueKind.Array)
        {
            CopyItems(source, json, path);
            return;
        }

        if (json.ValueKind != JsonValueKind.Object)
        {
            Json.Write(JsonMarshal.GetRawUtf8Value(json));
            return;
        }

        // Without a type, it is the JSON of a converter, whose members only look like metadata.
        Json.Write('{');
        if (metadata.Type is not null)
        {
            CopyMetadata(source, metadata);
        }

        foreach (JsonProperty member in json.EnumerateObject().Skip(metadata.Type is null ? 0 : metadata.Count))
        {
            CopyMember(source, member, path);
        }

        Json.Write('}');
    }

    private void CopyMetadata(ReadObjects source, Metadata metadata)
    {
        if (metadata.Id is { } id)
        {
            writer.WriteId((_newIds ??= [])[(source, id)] = writer.NewId());
        }

        Json.BeginMember(JsonOutput.Member(Metadata.TypeName, metadata.Type!));
        if (ExactNotes.Find(source.Notes.Aliases, metadata.Type) is { } alias)
        {
            (writer.Notes.Aliases ??= []).TryAdd(metadata.Type!, alias);
        }
    }

    private void CopyNotes(ReadObjects source, string? path)
    {
        if (ExactNotes.Find(source.Notes.Types, path) is { } type)
        {
            (writer.Notes.Types ??= [])[writer.Path.ToString()] = type;
        }

        if (ExactNotes.Find(source.Notes.Comparers, path) is { } comparer)
        {
            (writer.Notes.Comparers ??= [])[writer.Path.ToString()] = comparer;
        }

        if (ExactNotes.Find(source.Notes.Members, path) is { } members)
        {
            string json = writer.Capture(() => CopyContent(source, JsonElement.Parse(members, ExactJson.Limits), metadata: default, path));
            (writer.Notes.Members ??= [])[writer.Path.ToString()] = json;
        }
    }
}
