using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace Lattice.Orleans.Json;

/// <summary>The stored values of one object, in the order of <see cref="ObjectShape.Members"/>. A missing one is undefined.</summary>
internal sealed class StoredMembers(JsonElement[] values)
{
    public JsonElement[] Values { get; } = values;

    /// <summary>The stored name of each value; null if all have their present names.</summary>
    public string?[]? Names { get; init; }

    /// <summary>The conversions that each value has to pass; null if there are none.</summary>
    public Conversion[][]? Conversions { get; init; }

    /// <summary>The stored members that the class does not have; null if there are none.</summary>
    public List<JsonProperty>? Unknown { get; init; }

    /// <summary>Returns null unless this very class has written the object. That is the usual case, and it compares only bytes.</summary>
    [MethodImpl(Hot.Path)]
    public static StoredMembers? TryMatchUnchanged(JsonElement json, ObjectShape shape)
    {
        JsonElement.ObjectEnumerator stored = json.EnumerateObject();
        if (!stored.MoveNext() || (HasName(stored.Current, "$id"u8) && !stored.MoveNext()))
        {
            return null;
        }

        if (!Is(stored.Current, "$type"u8, shape.EncodedName))
        {
            return null;
        }

        JsonMember[] members = shape.Members;
        var values = new JsonElement[members.Length];
        for (int i = 0; i < members.Length; i++)
        {
            if (!stored.MoveNext() || !HasName(stored.Current, members[i].EncodedName))
            {
                return null;
            }

            values[i] = stored.Current.Value;
        }

        if (shape.EncodedIds is { } ids && !(stored.MoveNext() && Is(stored.Current, "$ids"u8, ids)))
        {
            return null;
        }

        return !stored.MoveNext() || HasName(stored.Current, "$exact"u8) ? new StoredMembers(values) : null;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool HasName(JsonProperty member, ReadOnlySpan<byte> name) =>
        JsonMarshal.GetRawUtf8PropertyName(member).SequenceEqual(name);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool Is(JsonProperty member, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) =>
        HasName(member, name) && JsonMarshal.GetRawUtf8Value(member.Value).SequenceEqual(value);
}
