using Lattice.Protocol.Requests;

namespace Lattice.Etcd.Mvcc;

/// <param name="Key">First key.</param>
/// <param name="End">Exclusive end. Empty: only the first key. One zero byte: no end.</param>
internal readonly record struct EtcdRange(ByteString Key, ByteString End)
{
    public static ByteString Zero { get; } = ByteString.CopyFrom(0);

    public bool IsSingle => End.IsEmpty;

    public bool IsUnbounded => End.Span is [0];

    public bool IsEmpty => !IsSingle && !Contains(Key);

    /// <summary>The first key and the end as in <see cref="KeyRanges"/>. No key is before a zero byte.</summary>
    public (byte[] From, byte[] To) Bounds =>
        IsSingle ? (Key.ToByteArray(), [.. Key.Span, 0]) : (Key.Span is [0] ? [] : Key.ToByteArray(), IsUnbounded ? [] : End.ToByteArray());

    /// <summary>The longest prefix that all keys of the range are known to have.</summary>
    public ByteString CommonPrefix
    {
        get
        {
            int common = IsUnbounded ? 0 : Key.Span.CommonPrefixLength(End.Span);
            bool endsAfterKey = !IsUnbounded && Key.Span[common..] is [var last] && End.Span[common..] is [var next] && next == last + 1;
            return IsSingle || endsAfterKey ? Key : ByteString.CopyFrom(Key.Span[..common]);
        }
    }

    public bool IsIn(KeyRanges keys) =>
        keys.IsAll || (IsSingle ? keys.Contains(Key.Span) : keys.Covers(Key.Span, IsUnbounded ? [] : End.Span));

    public bool Contains(ByteString key) =>
        IsSingle ? key == Key : key.Span.SequenceCompareTo(Key.Span) >= 0 && (IsUnbounded || key.Span.SequenceCompareTo(End.Span) < 0);
}

/// <summary>Orders keys by their bytes. Unlike that of <see cref="ByteString"/>, its hash is randomized.</summary>
internal sealed class KeyComparer : IComparer<ByteString>, IEqualityComparer<ByteString>
{
    public static KeyComparer Instance { get; } = new();

    public int Compare(ByteString? x, ByteString? y) => x!.Span.SequenceCompareTo(y!.Span);

    public bool Equals(ByteString? x, ByteString? y) => x == y;

    public int GetHashCode(ByteString obj)
    {
        var hash = new HashCode();
        hash.AddBytes(obj.Span);
        return hash.ToHashCode();
    }
}
