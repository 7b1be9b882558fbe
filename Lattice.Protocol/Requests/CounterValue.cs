using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace Lattice.Protocol.Requests;

/// <summary>The value of a counter: a signed 64-bit integer in decimal digits.</summary>
internal static class CounterValue
{
    public const int MaxLength = 20;

    public static bool TryParse(ReadOnlySpan<byte> value, out long number) =>
        Utf8Parser.TryParse(value, out number, out int length) && length == value.Length && length <= MaxLength;

    public static byte[] Encode(long number) => Encoding.ASCII.GetBytes(number.ToString(CultureInfo.InvariantCulture));
}
