using System.Text;

namespace Lattice.Core.Divergences;

/// <summary>Format of keys in reports: unambiguous, and readable if the key is text.</summary>
internal static class ReportedKey
{
    private const string HexPrefix = "0x";

    /// <summary>
    /// The key itself if it is printable ASCII and does not start with <c>0x</c>; otherwise <c>0x</c> and its bytes in
    /// hexadecimal.
    /// </summary>
    public static string Of(ReadOnlySpan<byte> key) =>
        key.IndexOfAnyExceptInRange((byte)' ', (byte)'~') < 0 && !key.StartsWith("0x"u8)
            ? Encoding.ASCII.GetString(key)
            : HexPrefix + Convert.ToHexStringLower(key);
}
