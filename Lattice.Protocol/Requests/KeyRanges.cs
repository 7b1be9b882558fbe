namespace Lattice.Protocol.Requests;

/// <summary>A set of keys, as ordered and disjoint ranges. An empty end stands for no end. Immutable.</summary>
internal sealed class KeyRanges
{
    private readonly (byte[] From, byte[] To)[] _ranges;

    /// <summary>Creates the union of ranges.</summary>
    public KeyRanges(IEnumerable<(byte[] From, byte[] To)> ranges)
    {
        List<(byte[] From, byte[] To)> ordered = [.. ranges.Where(range => IsBefore(range.From, range.To))];
        ordered.Sort((a, b) => a.From.AsSpan().SequenceCompareTo(b.From));
        var merged = new List<(byte[] From, byte[] To)>();
        foreach ((byte[] from, byte[] to) in ordered)
        {
            if (merged is [.., var last] && (IsBefore(from, last.To) || from.AsSpan().SequenceEqual(last.To)))
            {
                merged[^1] = (last.From, Reaches(last.To, to) ? last.To : to);
            }
            else
            {
                merged.Add((from, to));
            }
        }

        _ranges = [.. merged];
    }

    public static KeyRanges All { get; } = new([([], [])]);

    public IReadOnlyList<(byte[] From, byte[] To)> Ranges => _ranges;

    public bool IsAll => _ranges is [([], [])];

    /// <summary>The range of the keys that begin with a prefix.</summary>
    public static (byte[] From, byte[] To) OfPrefix(ReadOnlySpan<byte> prefix) =>
        (prefix.ToArray(), prefix.TrimEnd(byte.MaxValue) is { IsEmpty: false } rest ? SystemKeys.After(rest) : []);

    public bool Contains(ReadOnlySpan<byte> key) => Find(key) is var at and >= 0 && IsBefore(key, _ranges[at].To);

    /// <summary>Whether the set has the first key and all others before the end.</summary>
    public bool Covers(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) =>
        Find(from) is var at and >= 0 && IsBefore(from, _ranges[at].To) && Reaches(_ranges[at].To, to);

    /// <summary>Whether the set has any key that begins with a prefix.</summary>
    public bool HasAnyWith(ReadOnlySpan<byte> prefix) =>
        Contains(prefix) || (Find(prefix) + 1 is var next && next < _ranges.Length && _ranges[next].From.AsSpan().StartsWith(prefix));

    private static bool IsBefore(ReadOnlySpan<byte> key, ReadOnlySpan<byte> end) => end.IsEmpty || key.SequenceCompareTo(end) < 0;

    private static bool Reaches(ReadOnlySpan<byte> end, ReadOnlySpan<byte> other) =>
        end.IsEmpty || (!other.IsEmpty && other.SequenceCompareTo(end) <= 0);

    /// <summary>The last range that begins at or before a key; -1 if there is none.</summary>
    private int Find(ReadOnlySpan<byte> key)
    {
        int low = 0;
        for (int high = _ranges.Length; low < high; )
        {
            int middle = (low + high) / 2;
            (low, high) = key.SequenceCompareTo(_ranges[middle].From) >= 0 ? (middle + 1, high) : (low, middle);
        }

        return low - 1;
    }
}
