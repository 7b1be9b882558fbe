using System.IO.Hashing;
using Lattice.Protocol.Requests;

namespace Lattice.Grains.Requests;

/// <summary>Maps keys to slots, which determine the group of a record (<c>docs/internals/wire-format.md</c>).</summary>
public static class SlotHash
{
    /// <summary>Number of slots.</summary>
    public const int Slots = 16_384;

    /// <summary>
    /// Returns the slot of a key. If the key contains a non-empty hash tag between the first <c>{</c> and the next <c>}</c>, only
    /// the tag is hashed.
    /// </summary>
    public static int SlotOf(ReadOnlySpan<byte> key)
    {
        ReadOnlySpan<byte> hashed = key;
        if (key.IndexOf((byte)'{') is >= 0 and int open && key[(open + 1)..].IndexOf((byte)'}') is > 0 and int length)
        {
            hashed = key.Slice(open + 1, length);
        }

        return (int)(XxHash3.HashToUInt64(hashed) % Slots);
    }

    /// <summary>The slot of all keys in a range; null if they may differ.</summary>
    internal static int? OfRange(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        if (to is [.. var key, 0] && key.SequenceEqual(from))
        {
            return SlotOf(from);
        }

        // The range of a prefix that ends with the tag ends one byte above its brace.
        int open = from.IndexOf((byte)'{');
        int close = open + 1 + from[(open + 1)..].IndexOf((byte)'}');
        bool hasTag = open >= 0 && close > open + 1 && to.Length > close && to.StartsWith(from[..close]);
        return hasTag && (to[close] == '}' || (to[close] == '}' + 1 && to.Length == close + 1)) ? SlotOf(from) : null;
    }

    /// <summary>Hash of a set of slots for <see cref="QueryKind.CheckSlots"/>.</summary>
    /// <param name="bitmap">One bit for each slot. Slot 0 is the lowest bit of the first byte.</param>
    internal static ulong OfSlots(ReadOnlySpan<byte> bitmap) => XxHash3.HashToUInt64(bitmap);
}
