using System.Text.Json;

namespace Lattice.Orleans.Json;

/// <summary>What a read has noticed about the version that wrote the state. It is also filled if the read fails.</summary>
internal sealed class ReadFindings
{
    /// <summary>The stored members that the history does not know, as <c>CLASS.MEMBER</c>. A later history may.</summary>
    public HashSet<string>? Strangers { get; private set; }

    /// <summary>The members with a value that the state's classes cannot show, as <c>CLASS.MEMBER</c>.</summary>
    public HashSet<string>? Unread { get; private set; }

    public bool HasValuesToKeep { get; set; }

    /// <summary>Whether a renamed member was found, or a conversion has run.</summary>
    public bool HasAppliedChange { get; set; }

    public void NoteStranger(TypeShape shape, string name) => (Strangers ??= []).Add(Describe(shape, name));

    public void NoteUnknown(ObjectShape shape, string name, JsonElement value, MemberFate fate)
    {
        if (fate == MemberFate.Dropped)
        {
            return;
        }

        HasValuesToKeep = true;
        if (fate == MemberFate.Unknown)
        {
            NoteStranger(shape, name);
        }

        if (DroppedMembers.HasContent(value))
        {
            (Unread ??= []).Add(Describe(shape, name));
        }
    }

    private static string Describe(TypeShape shape, string name) => $"{shape.Type}.{JsonMember.Declared(name)}";
}
