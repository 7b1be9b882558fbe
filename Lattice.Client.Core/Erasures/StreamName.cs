using System.Numerics;
using System.Text;

namespace Lattice.Client.Core.Erasures;

/// <summary>The id of a stream, in any provider.</summary>
internal sealed record StreamName(string Namespace, string Key)
{
    /// <summary>Orleans' text for a stream without a namespace.</summary>
    public const string NoNamespace = "null";

    /// <summary>Reads <c>NAMESPACE/KEY</c>. Returns null for a text without a slash.</summary>
    public static StreamName? Parse(string text) => text.Split('/', 2) is [var space, var key] ? new(space, key) : null;

    /// <summary>
    /// Reads the first member of an event's record, which Orleans' serializer has written: the bytes of namespace and key, and the place
    /// at which the key begins. Returns null for any other value.
    /// </summary>
    public static StreamName? OfEvent(ReadOnlySpan<byte> value)
    {
        const byte BeginsObject = 0x20;
        const byte BeginsBytes = 0x40;
        const byte BeginsNextNumber = 0x01;
        if (value is not [_, BeginsObject, BeginsObject, BeginsBytes, .. var rest] || ReadNumber(ref rest) is not { } length)
        {
            return null;
        }

        return length < rest.Length && rest[length..] is [BeginsNextNumber, .. var after] && ReadNumber(ref after) is { } at && at <= length
            ? new(at == 0 ? NoNamespace : Encoding.UTF8.GetString(rest[..at]), Encoding.UTF8.GetString(rest[at..length]))
            : null;
    }

    public override string ToString() => $"{Namespace}/{Key}";

    /// <summary>The lowest bit that is set says how many bytes the little-endian number has.</summary>
    private static int? ReadNumber(ref ReadOnlySpan<byte> bytes)
    {
        int size = bytes.IsEmpty ? int.MaxValue : BitOperations.TrailingZeroCount(bytes[0]) + 1;
        if (size > Math.Min(sizeof(int), bytes.Length))
        {
            return null;
        }

        int number = (int)(new BigInteger(bytes[..size], isUnsigned: true) >> size);
        bytes = bytes[size..];
        return number;
    }
}
