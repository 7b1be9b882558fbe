namespace Lattice.Core.State;

/// <summary>
/// The ranges in which the last scans have found no record before their first one. The engine keeps deleted keys until a compaction, so
/// each scan of a work queue would otherwise pass all finished jobs again.
/// </summary>
internal sealed class EmptyRanges
{
    // Each written record is compared with all of them.
    private const int Capacity = 16;

    // The last used one is at the end. Each is without its end.
    private readonly List<(byte[] From, byte[] To)> _ranges = new(Capacity);

    /// <summary>Returns the key at which a scan from this one can begin.</summary>
    public ReadOnlySpan<byte> Skip(ReadOnlySpan<byte> from) => IndexOf(from) is >= 0 and var index ? _ranges[index].To : from;

    /// <summary>Notes that no record has a key from one up to another.</summary>
    public void Add(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        if (from.SequenceCompareTo(to) >= 0)
        {
            return;
        }

        int index = IndexOf(from);
        (byte[] From, byte[] To) range = index < 0 ? (from.ToArray(), []) : _ranges[index];
        if (index >= 0 || _ranges.Count == Capacity)
        {
            _ranges.RemoveAt(Math.Max(index, 0));
        }

        _ranges.Add(to.SequenceCompareTo(range.To) > 0 ? (range.From, to.ToArray()) : range);
    }

    /// <summary>Call it for each record that is written.</summary>
    public void EndBefore(byte[] key)
    {
        for (int i = 0; i < _ranges.Count; i++)
        {
            if (key.SequenceCompareTo(_ranges[i].From) >= 0 && key.SequenceCompareTo(_ranges[i].To) < 0)
            {
                _ranges[i] = (_ranges[i].From, [.. key]);
            }
        }
    }

    /// <summary>A range also counts for its end, at which the next page of a scan continues.</summary>
    private int IndexOf(ReadOnlySpan<byte> key)
    {
        int index = _ranges.Count - 1;
        while (index >= 0 && (key.SequenceCompareTo(_ranges[index].From) < 0 || key.SequenceCompareTo(_ranges[index].To) > 0))
        {
            index--;
        }

        return index;
    }
}
