using System.Buffers.Binary;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Protocol.Changes;

/// <summary>Contents that a query for changes gets only on request. The numbers are part of the wire format.</summary>
[Flags]
internal enum ChangeExtras : byte
{
    None = 0,
    Previous = 1,
    NewExpiries = 2,
}

/// <summary>Requests changes from the history of a group (<c>docs/internals/watches.md</c>).</summary>
/// <param name="Topic">Prefix of all keys of interest.</param>
/// <param name="From">Lowest revision of a change record. 0 begins a watch at the next revision.</param>
internal sealed record ChangeQuery(ReadOnlyMemory<byte> Topic, ulong From)
{
    public const int MaxTopicBytes = 32;
    public const int MaxRanges = 64;

    /// <summary>Queries that may wait for changes in one replica.</summary>
    public const int MaxWaiting = 16_384;

    /// <summary>How long the replica may wait for a change.</summary>
    public ushort WaitMs { get; init; }

    /// <summary>Id of the cluster to which <see cref="From"/> and <see cref="Slots"/> refer.</summary>
    public ulong Cluster { get; init; }

    /// <summary>Random number of the sender. Its next waiting query ends this one.</summary>
    public ulong Feed { get; init; }

    /// <summary>Number of watches that share the query, for the status.</summary>
    public uint Watchers { get; init; }

    /// <summary>To begin a watch, the hash of the slots that the group has to own.</summary>
    public ulong Slots { get; init; }

    public ChangeExtras Extras { get; init; }

    /// <summary>Keys of interest, as ordered and disjoint ranges. An empty end stands for no end.</summary>
    public IReadOnlyList<(ReadOnlyMemory<byte> From, ReadOnlyMemory<byte> To)> Ranges { get; init; } = [];

    private static ReadOnlySpan<byte> Header => [QueryBatch.Version, 1, 0, 0, 0, (byte)QueryKind.Changes];

    public static bool Is(ReadOnlySpan<byte> batch) => batch.StartsWith(Header);

    /// <summary>Whether a query batch may wait for changes.</summary>
    public static bool Waits(ReadOnlySpan<byte> batch) =>
        Is(batch) && BinaryPrimitives.TryReadUInt16LittleEndian(batch[Header.Length..], out ushort waitMs) && waitMs > 0;

    /// <summary>Whether a query batch asks for the changes of a watch that has begun.</summary>
    public static bool Continues(ReadOnlySpan<byte> batch)
    {
        var reader = new WireReader(batch);
        reader.Raw(Header.Length + sizeof(ushort));
        reader.Bytes16();
        return Is(batch) && reader.U64() > 0;
    }

    /// <summary>Decodes a query; returns null if it is malformed.</summary>
    public static ChangeQuery? TryDecode(ReadOnlyMemory<byte> batch)
    {
        var reader = new WireReader(batch.Span);
        reader.Raw(Header.Length);
        ushort waitMs = reader.U16();
        var ranges = new List<(ReadOnlyMemory<byte>, ReadOnlyMemory<byte>)>();
        var query = new ChangeQuery(batch[reader.Bytes16()], reader.U64())
        {
            WaitMs = waitMs,
            Cluster = reader.U64(),
            Feed = reader.U64(),
            Watchers = reader.U32(),
            Slots = reader.U64(),
            Extras = (ChangeExtras)reader.U8(),
            Ranges = ranges,
        };
        for (int left = reader.U8(); left > 0; left--)
        {
            ranges.Add((batch[reader.Bytes16()], batch[reader.Bytes16()]));
        }

        return reader.AtEnd && ranges.Count <= MaxRanges && query.Topic.Length <= MaxTopicBytes ? query : null;
    }

    /// <summary>
    /// Returns the topic of a key or prefix: its first segment, up to <c>/</c> or <c>:</c>, or else its first byte. The layout of change
    /// records depends on it.
    /// </summary>
    public static ReadOnlySpan<byte> TopicOf(ReadOnlySpan<byte> key)
    {
        ReadOnlySpan<byte> start = key[..Math.Min(key.Length, MaxTopicBytes)];
        return start.IsEmpty ? [] : start[..(start[1..].IndexOfAny("/:"u8) + 2)];
    }

    public byte[] Encode()
    {
        var writer = new WireWriter();
        writer.Raw(Header);
        writer.U16(WaitMs);
        writer.Bytes16(Topic.Span);
        writer.U64(From);
        writer.U64(Cluster);
        writer.U64(Feed);
        writer.U32(Watchers);
        writer.U64(Slots);
        writer.U8((byte)Extras);
        writer.U8((byte)Ranges.Count);
        foreach ((ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to) in Ranges)
        {
            writer.Bytes16(from.Span);
            writer.Bytes16(to.Span);
        }

        return writer.ToArray();
    }

    public bool Contains(ReadOnlySpan<byte> key)
    {
        int low = 0;
        for (int high = Ranges.Count; low < high; )
        {
            int middle = (low + high) / 2;
            (low, high) = key.SequenceCompareTo(Ranges[middle].From.Span) >= 0 ? (middle + 1, high) : (low, middle);
        }

        return low > 0 && Ranges[low - 1].To is var to && (to.IsEmpty || key.SequenceCompareTo(to.Span) < 0);
    }
}
