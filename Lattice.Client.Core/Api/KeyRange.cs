using System.Text;
using Lattice.Grains.Requests;

namespace Lattice.Client;

/// <summary>A range of keys in byte order.</summary>
/// <param name="From">First key, inclusive. Empty: from the first record.</param>
/// <param name="To">End of the range, exclusive. Empty: to the last record.</param>
public readonly record struct KeyRange(ReadOnlyMemory<byte> From, ReadOnlyMemory<byte> To)
{
    /// <summary>All keys.</summary>
    public static KeyRange All => default;

    /// <summary>The longest prefix of all keys in the range.</summary>
    internal ReadOnlySpan<byte> CommonPrefix
    {
        get
        {
            int length = From.Span.CommonPrefixLength(To.Span);
            while (length < From.Length && To.Span.SequenceEqual(LatticeClient.EndOfPrefix(From.Span[..(length + 1)])))
            {
                length++;
            }

            return From.Span[..length];
        }
    }

    /// <summary>The slot of all keys in the range; null if they may differ.</summary>
    internal int? Slot => SlotHash.OfRange(From.Span, To.Span);

    /// <summary>The keys that begin with a prefix.</summary>
    public static KeyRange Prefix(ReadOnlyMemory<byte> prefix) => new(prefix, LatticeClient.EndOfPrefix(prefix.Span));

    /// <inheritdoc cref="Prefix(ReadOnlyMemory{byte})"/>
    public static KeyRange Prefix(string prefix) => Prefix(Encoding.UTF8.GetBytes(prefix));

    /// <summary>One key.</summary>
    public static KeyRange Key(ReadOnlyMemory<byte> key) => new(key, (byte[])[.. key.Span, 0]);

    /// <inheritdoc cref="Key(ReadOnlyMemory{byte})"/>
    public static KeyRange Key(string key) => Key(Encoding.UTF8.GetBytes(key));

    /// <summary>The keys from one key, inclusive, to another, exclusive.</summary>
    public static KeyRange Between(string from, string to) => new(Encoding.UTF8.GetBytes(from), Encoding.UTF8.GetBytes(to));

    /// <summary>Whether the range contains a key.</summary>
    public bool Contains(ReadOnlySpan<byte> key) =>
        key.SequenceCompareTo(From.Span) >= 0 && (To.IsEmpty || key.SequenceCompareTo(To.Span) < 0);
}
