using System.Buffers;
using System.Globalization;
using System.Text;

namespace Lattice.Client.Core.Applications;

/// <summary>
/// Value of a state's record: the serialized state, a line feed, and a trailer such as <c>1+0 0123456789abcdef</c>. After the state was
/// cleared, only the trailer.
/// </summary>
/// <remarks>
/// The trailer has the version of this format, the number of further records that continue the state, and a
/// random id of the write. The id tells a grain's own write from one of another activation with the same content. Version 2 says that the
/// state is compressed with Brotli.
/// </remarks>
internal static class StateValue
{
    /// <summary>Greatest number of further records.</summary>
    public const int MaxParts = 9;

    private const int Compressed = 2;
    private const int IdLength = 16;
    private const int TrailerLength = IdLength + 4;
    private const byte Separator = (byte)'\n';

    private static readonly SearchValues<byte> HexDigits = SearchValues.Create("0123456789abcdef"u8);

    /// <summary>Value of a cleared state.</summary>
    public static byte[] Cleared() => Trailer(parts: 0, NewId(), isCompressed: false);

    /// <summary>Returns the value of a state, or of its beginning.</summary>
    /// <param name="state">The serialized state.</param>
    /// <param name="parts">Number of further records that continue the state.</param>
    /// <param name="id">Id of the write. All records of a state have the same.</param>
    /// <param name="isCompressed">Whether the whole state is compressed.</param>
    public static byte[] Of(ReadOnlySpan<byte> state, int parts, string id, bool isCompressed) =>
        [.. state, Separator, .. Trailer(parts, id, isCompressed)];

    public static bool IsCleared(ReadOnlyMemory<byte> value) => value.IsEmpty || (value.Length == TrailerLength && HasTrailer(value.Span));

    public static bool IsCompressed(ReadOnlyMemory<byte> value) => HasTrailer(value.Span) && value.Span[^TrailerLength] - '0' == Compressed;

    /// <summary>
    /// Returns the serialized state or its beginning; null if it was cleared. A value without a trailer, as written by hand, is a state.
    /// </summary>
    /// <exception cref="NotSupportedException">A later release has written the state.</exception>
    public static ReadOnlyMemory<byte>? StateOf(ReadOnlyMemory<byte> value)
    {
        if (value.IsEmpty)
        {
            return null;
        }

        if (!HasTrailer(value.Span))
        {
            return value;
        }

        RecordFormat.Check(value.Span[^TrailerLength] - '0', "The state of the grain", newest: Compressed);
        if (value.Length == TrailerLength)
        {
            return null;
        }

        return value[..^(TrailerLength + 1)];
    }

    /// <summary>Returns the number of further records that continue the state.</summary>
    public static int PartsOf(ReadOnlyMemory<byte> value) => HasTrailer(value.Span) ? value.Span[^(IdLength + 2)] - '0' : 0;

    /// <summary>Returns the id of the write; null if the value has none.</summary>
    public static string? IdOf(ReadOnlyMemory<byte> value) =>
        HasTrailer(value.Span) ? Encoding.ASCII.GetString(value.Span[^IdLength..]) : null;

    /// <summary>Returns a random id for a write. It is no secret.</summary>
    public static string NewId() => Random.Shared.GetHexString(IdLength, lowercase: true);

    private static byte[] Trailer(int parts, string id, bool isCompressed) =>
        Encoding.ASCII.GetBytes(
            string.Create(CultureInfo.InvariantCulture, $"{(isCompressed ? Compressed : RecordFormat.Current)}+{parts} {id}")
        );

    public static bool HasTrailer(ReadOnlySpan<byte> value) =>
        value.Length >= TrailerLength
        && (value.Length == TrailerLength || value[^(TrailerLength + 1)] == Separator)
        && value[^TrailerLength..^IdLength] is [>= (byte)'1' and <= (byte)'9', (byte)'+', >= (byte)'0' and <= (byte)'9', (byte)' ']
        && !value[^IdLength..].ContainsAnyExcept(HexDigits);
}
