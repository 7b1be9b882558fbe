using System.Runtime.InteropServices;
using Lattice.Grains.Requests;

namespace Lattice.Protocol.Requests;

/// <summary>A set of slots. Immutable.</summary>
internal sealed class SlotSet : IEquatable<SlotSet>
{
    private const int BitsPerWord = 64;

    private readonly ulong[] _words;
    private (int First, int End)[]? _ranges;

    private SlotSet(ulong[] words)
    {
        _words = words;
        Hash = SlotHash.OfSlots(MemoryMarshal.AsBytes(words.AsSpan()));
    }

    public static SlotSet None { get; } = Of(static _ => false);

    /// <summary>Hash of the set (<see cref="SlotHash.OfSlots(ReadOnlySpan{byte})"/>).</summary>
    public ulong Hash { get; }

    public bool IsEmpty => !_words.AsSpan().ContainsAnyExcept(0UL);

    public int Count => _words.Sum(word => (int)ulong.PopCount(word));

    public static SlotSet Of(Func<int, bool> contains)
    {
        ulong[] words = new ulong[SlotHash.Slots / BitsPerWord];
        for (int slot = 0; slot < SlotHash.Slots; slot++)
        {
            words[slot / BitsPerWord] |= contains(slot) ? 1UL << (slot % BitsPerWord) : 0;
        }

        return new SlotSet(words);
    }

    /// <summary>The slots from <paramref name="first"/> up to <paramref name="end"/>, exclusive.</summary>
    public static SlotSet Range(int first, int end) => Of(slot => slot >= first && slot < end);

    /// <summary>The slots of ranges, whose ends are exclusive.</summary>
    public static SlotSet Of(IEnumerable<(int First, int End)> ranges)
    {
        ulong[] words = new ulong[SlotHash.Slots / BitsPerWord];
        foreach ((int first, int end) in ranges)
        {
            Fill(words, first, end);
        }

        return new SlotSet(words);
    }

    public bool Contains(int slot) => (_words[slot / BitsPerWord] >> (slot % BitsPerWord) & 1) != 0;

    public bool Contains(SlotSet others) => others.Except(this).IsEmpty;

    public bool Overlaps(SlotSet others) => !Except(others).Equals(this);

    public SlotSet Union(SlotSet others) => new([.. _words.Zip(others._words, static (a, b) => a | b)]);

    public SlotSet Except(SlotSet others) => new([.. _words.Zip(others._words, static (a, b) => a & ~b)]);

    public SlotSet Intersect(SlotSet others) => new([.. _words.Zip(others._words, static (a, b) => a & b)]);

    /// <summary>The slots as ranges, ordered; the ends are exclusive.</summary>
    public IReadOnlyList<(int First, int End)> Ranges() => _ranges ??= [.. FindRanges()];

    private IEnumerable<(int First, int End)> FindRanges()
    {
        int first = 0;
        while (first < SlotHash.Slots)
        {
            if (!Contains(first))
            {
                first++;
                continue;
            }

            int end = first;
            while (end < SlotHash.Slots && Contains(end))
            {
                end++;
            }

            yield return (first, end);
            first = end;
        }
    }

    public bool Equals(SlotSet? other) => other is not null && _words.AsSpan().SequenceEqual(other._words);

    public override bool Equals(object? obj) => Equals(obj as SlotSet);

    public override int GetHashCode() => Hash.GetHashCode();

    public override string ToString() => string.Join(", ", Ranges().Select(range => $"{range.First}-{range.End - 1}"));

    /// <summary>Writes the number of ranges, and the first slot and the end of each.</summary>
    public void WriteTo(WireWriter writer)
    {
        IReadOnlyList<(int First, int End)> ranges = Ranges();
        writer.U16((ushort)ranges.Count);
        foreach ((int first, int end) in ranges)
        {
            writer.U16((ushort)first);
            writer.U16((ushort)end);
        }
    }

    /// <summary>Reads a set; returns false if the bytes are not one that <see cref="WriteTo"/> wrote.</summary>
    public static bool TryRead(ref WireReader reader, out SlotSet slots)
    {
        slots = None;
        ulong[] words = new ulong[SlotHash.Slots / BitsPerWord];
        int previous = -1;
        for (int left = reader.U16(); left > 0; left--)
        {
            int first = reader.U16();
            int end = reader.U16();
            if (reader.Failed || first <= previous || first >= end || end > SlotHash.Slots)
            {
                return false;
            }

            Fill(words, first, end);
            previous = end;
        }

        slots = new SlotSet(words);
        return !reader.Failed;
    }

    private static void Fill(ulong[] words, int first, int end)
    {
        for (int slot = first; slot < end; )
        {
            int bits = Math.Min(end - slot, BitsPerWord - (slot % BitsPerWord));
            words[slot / BitsPerWord] |= ulong.MaxValue >> (BitsPerWord - bits) << (slot % BitsPerWord);
            slot += bits;
        }
    }
}
