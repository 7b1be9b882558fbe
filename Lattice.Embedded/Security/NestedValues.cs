using System.Text;
using Orleans.Serialization.Buffers;
using Orleans.Serialization.WireProtocol;

namespace Lattice.Embedded.Security;

/// <summary>
/// Limits how deeply the values of a message are nested. Orleans reads nested values recursively, and a few thousand levels
/// overflow the stack and end the process. Types and contents are not validated here, because Orleans does that.
/// </summary>
/// <remarks>
/// A value starts with a tag byte: wire type (3 bits), schema type (2 bits), and field id or a mark that the id follows (3 bits).
/// A composite value ends with an end tag.
/// </remarks>
internal static class NestedValues
{
    // Far more than real messages have, and far less than overflows the stack.
    private const int MaxLevels = 200;
    private const int LongestTypeName = 8 << 10;

    private const uint WireTypes = 0b111_00_000;
    private const uint SchemaTypes = 0b000_11_000;
    private const uint NumberFollows = 0b000_00_111;

    /// <summary>Skips one value.</summary>
    /// <returns>Whether its nesting is within the limit.</returns>
    public static bool TrySkip(ref Reader<ReadOnlySequenceInput> reader)
    {
        int level = 0;
        do
        {
            uint tag = reader.ReadByte();
            var wire = (WireType)(tag & WireTypes);
            if (wire == WireType.Extended)
            {
                level -= (tag & SchemaTypes) == (uint)ExtendedWireType.EndTagDelimited ? 1 : 0;
                continue;
            }

            if ((tag & NumberFollows) == NumberFollows)
            {
                reader.ReadVarUInt32();
            }

            if (!PassType(ref reader, (SchemaType)(tag & SchemaTypes)))
            {
                return false;
            }

            switch (wire)
            {
                case WireType.TagDelimited:
                    level++;
                    break;
                case WireType.LengthPrefixed:
                    reader.Skip(reader.ReadVarUInt32());
                    break;
                case WireType.Fixed32:
                    reader.Skip(sizeof(uint));
                    break;
                case WireType.Fixed64:
                    reader.Skip(sizeof(ulong));
                    break;
                default:
                    reader.ReadVarUInt64();
                    break;
            }
        } while (level is > 0 and <= MaxLevels);
        return level <= MaxLevels;
    }

    /// <summary>Returns the text of the next value without consuming it; null: it is no text, or exceeds the limit.</summary>
    public static string? TextOf(Reader<ReadOnlySequenceInput> reader, int longest)
    {
        uint tag = reader.ReadByte();
        if ((WireType)(tag & WireTypes) != WireType.LengthPrefixed)
        {
            return null;
        }

        if ((tag & NumberFollows) == NumberFollows)
        {
            reader.ReadVarUInt32();
        }

        return PassType(ref reader, (SchemaType)(tag & SchemaTypes)) && reader.ReadVarUInt32() is var length && length <= longest
            ? Encoding.UTF8.GetString(reader.ReadBytes(length))
            : null;
    }

    /// <summary>Skips a type. Its name has a limited length, because type names can be nested too.</summary>
    private static bool PassType(ref Reader<ReadOnlySequenceInput> reader, SchemaType type)
    {
        if (type == SchemaType.Encoded)
        {
            // A version and a hash, then the name.
            reader.Skip(sizeof(byte) + sizeof(int));
            uint length = reader.ReadVarUInt32();
            if (length > LongestTypeName)
            {
                return false;
            }

            reader.Skip(length);
        }
        else if (type != SchemaType.Expected)
        {
            reader.ReadVarUInt32();
        }

        return true;
    }
}
