using System.Globalization;
using System.Text;
using Lattice.Grains.Requests;

namespace Lattice.Orleans.Connections;

/// <summary>
/// Short hash tags that put a record into the slot of another one, whatever that one's key contains. The tag of a slot is the smallest
/// decimal number that belongs to it. Stored keys depend on that rule.
/// </summary>
internal static class SlotTags
{
    private static readonly Lazy<byte[][]> BySlot = new(Search);

    /// <summary>Returns a tag for the slot of a key, with its braces: <c>{4711}</c>.</summary>
    public static ReadOnlySpan<byte> Beside(ReadOnlySpan<byte> key) => BySlot.Value[SlotHash.SlotOf(key)];

    private static byte[][] Search()
    {
        byte[]?[] tags = new byte[SlotHash.Slots][];
        int missing = tags.Length;
        for (int number = 0; missing > 0; number++)
        {
            byte[] tag = Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{{{number}}}"));
            int slot = SlotHash.SlotOf(tag);
            if (tags[slot] is null)
            {
                tags[slot] = tag;
                missing--;
            }
        }

        return tags!;
    }
}
