using Lattice.Core.Commands;
using Lattice.Core.Storage;
using Lattice.Protocol.Changes;

namespace Lattice.Core.State;

/// <summary>
/// Divides a group's history equally among the first segments of the keys in it, which usually stand for applications. The newest changes
/// of a segment are kept as far as they fit its share, however much is written to others. Used by the group's loop.
/// </summary>
internal sealed class HistoryShares
{
    // Further segments are shortened to one byte, which bounds the table.
    private const int MaxLongSegments = 256;

    private readonly Dictionary<byte[], Segment> _segments = new(ByteKeyComparer.Instance);

    /// <summary>Counts a new change record for each segment of which it has a change.</summary>
    public Claim[] Add(ReadOnlyMemory<byte> record, ulong revision, int bytes)
    {
        var claims = new List<Claim>(1);
        foreach (StoredChange change in ChangeRecords.Decode(record))
        {
            Segment segment = SegmentOf(change.Topic);
            if (segment.LastRevision != revision)
            {
                claims.Add(new Claim(segment, segment.AddedBytes));
                segment.AddedBytes += bytes;
                segment.LastRevision = revision;
                segment.Records++;
            }
        }

        return [.. claims];
    }

    public void Remove(Claim[] claims)
    {
        foreach ((Segment segment, _) in claims)
        {
            if (--segment.Records == 0)
            {
                _segments.Remove(segment.Prefix);
            }
        }
    }

    /// <summary>Whether a record is within the share of one of its segments. All such records together fit the history.</summary>
    public bool IsWithinShare(Claim[] claims, long historyBytes)
    {
        foreach ((Segment segment, long addedBefore) in claims)
        {
            if (segment.AddedBytes - addedBefore <= historyBytes / _segments.Count)
            {
                return true;
            }
        }

        return false;
    }

    private Segment SegmentOf(ReadOnlySpan<byte> prefix)
    {
        if (_segments.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(prefix, out Segment? known))
        {
            return known;
        }

        if (_segments.Count >= MaxLongSegments && prefix.Length > 1)
        {
            Segment shortened = SegmentOf(prefix[..1]);
            shortened.HasLongerOnes = true;
            return shortened;
        }

        var added = new Segment(prefix.ToArray());
        _segments.Add(added.Prefix, added);
        return added;
    }

    /// <summary>Says that a record has changes of a segment.</summary>
    /// <param name="Segment">The segment.</param>
    /// <param name="AddedBefore">Its <see cref="Segment.AddedBytes"/> before the record.</param>
    public readonly record struct Claim(Segment Segment, long AddedBefore);

    public sealed class Segment(byte[] prefix)
    {
        /// <summary>Empty for moves of slots, which concern every topic.</summary>
        public byte[] Prefix => prefix;

        /// <summary>Size of its records, including deleted ones.</summary>
        public long AddedBytes { get; set; }

        public ulong LastRevision { get; set; }

        public int Records { get; set; }

        /// <summary>Whether it also stands for longer segments with this first byte, for which the table had no room.</summary>
        public bool HasLongerOnes { get; set; }

        /// <summary>Whether a watch of the topic may need changes of this segment.</summary>
        public bool Overlaps(ReadOnlySpan<byte> topic)
        {
            if (prefix.Length == 0 || prefix.AsSpan().StartsWith(topic))
            {
                return true;
            }

            // The key 'billing' has the segment 'b', but is no key of the topic 'bank/'.
            return HasLongerOnes ? topic.StartsWith(prefix) : ChangeQuery.TopicOf(topic).SequenceEqual(prefix);
        }
    }
}
