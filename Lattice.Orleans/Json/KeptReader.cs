using System.Text.Json;

namespace Lattice.Orleans.Json;

/// <summary>Notes the objects of one read, each with the stored members that its class does not have.</summary>
/// <param name="source">The stored state.</param>
/// <param name="state">The type of the application's states in it.</param>
/// <param name="history">Says which members are still needed.</param>
internal sealed class KeptReader(ReadObjects source, Type state, IClassHistory history)
{
    public StateScopes States { get; } = new(state);

    public void NoteRead(object owner, ObjectShape shape, StoredMembers stored, string path)
    {
        if (!shape.IsOfApplication)
        {
            return;
        }

        JsonProperty[] needed = stored.Unknown is null || shape.HasExtensionData ? [] : FindNeeded(shape, stored.Unknown);
        KeptMembers? kept = needed is [] ? null : new KeptMembers(source, path, needed);
        if (kept is not null)
        {
            shape.FamilyKeeps.Value = true;
            KeptMembers.ByOwner.AddOrUpdate(owner, kept);
        }

        States.Add(new StateObject(owner, shape, path, kept));
    }

    /// <summary>Call it after the read.</summary>
    public void Remember()
    {
        foreach (StateObjects read in States.All.Where(read => read is { Root: not null, KeepsAny: true }))
        {
            StateObjects.ByRoot.AddOrUpdate(read.Root!, read with { History = history });
        }
    }

    private JsonProperty[] FindNeeded(ObjectShape shape, List<JsonProperty> unknown)
    {
        IMemberHistory members = history.Of(shape);
        return [.. unknown.Where(member => members.FateOf(JsonText.NameOf(member)) != MemberFate.Dropped)];
    }
}
