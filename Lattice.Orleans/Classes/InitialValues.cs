using System.Collections;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text.Json;
using Lattice.Orleans.Json;

namespace Lattice.Orleans.Classes;

/// <summary>
/// The value that a member has if none is stored. An earlier version loses nothing if it drops such a value. The layout has only hashes,
/// because a constructor may take a value from a secret.
/// </summary>
internal static class InitialValues
{
    private const int HashBytes = 8;

    private static ReadOnlySpan<byte> Empty => "[]"u8;

    public static string HashOf(JsonElement stored) =>
        Hash(DroppedMembers.IsEmptyCollection(stored) ? Empty : JsonMarshal.GetRawUtf8Value(stored));

    /// <summary>Returns the version of a class with the initial values. This runs its constructor.</summary>
    public static ClassVersion AddTo(OwnClass own, ExactJson json)
    {
        try
        {
            if (own.Shape is not ObjectShape shape)
            {
                return own.Version;
            }

            object initial = json.CreateInitial(shape);
            return own.Version with { Members = Array.ConvertAll(own.Version.Members, member => With(member, shape, initial, json)) };
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The constructor needs stored values. Every value then counts as one that must not be lost.
            return own.Version;
        }
    }

    private static RecordedMember With(RecordedMember recorded, ObjectShape shape, object initial, ExactJson json)
    {
        JsonMember member = Array.Find(shape.Members, member => JsonMember.Declared(member.Name) == recorded.Name)!;
        return member.IsComputed ? recorded : recorded with { Initial = HashOf(member.GetValue(initial), member.Position, json) };
    }

    private static string? HashOf(object? value, Position position, ExactJson json) =>
        (value, json.Shapes.At(position)) switch
        {
            (null, _) => Hash("null"u8),
            (_, ValueShape { HasConverter: false }) => Hash(json.SerializeAlone(value, position.Type)),
            (_, var shape) when shape.IsDefault(value) => Hash("null"u8),
            (IEnumerable items, CollectionShape) when !items.Cast<object?>().Any() => Hash(Empty),
            _ => null,
        };

    private static string Hash(ReadOnlySpan<byte> json) => Convert.ToHexStringLower(SHA256.HashData(json).AsSpan(0, HashBytes));
}
